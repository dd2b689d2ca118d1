# Each run of Helm generates a new key. As a hook, the Secret does not name its release.
apiVersion: v1
kind: Secret
metadata:
  name: album-key
  annotations: {helm.sh/hook: "pre-install,pre-upgrade", helm.sh/hook-weight: "5"}
stringData: {key: {{ randAlphaNum 32 | quote }}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: photos}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 50Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: photos}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: photos}}
  template:
    metadata:
      labels: {app: photos, part-of: album}
      annotations: {revision: {{ quote .Release.Revision }}}
    spec:
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
         labelSelector: {matchLabels: {part-of: album}}}
      volumes: [{{ .Values.volumes }}, {name: photos, persistentVolumeClaim: {claimName: photos}}]
      containers:
      - name: photos
        image: {{ .Values.image }}
        command: [python3, -S, -m, campaigns.lived_in.programs.photos]
        env: [{name: KEY, valueFrom: {secretKeyRef: {name: album-key, key: key}}}]
        volumeMounts: [{{ .Values.mounts }}, {name: photos, mountPath: /photos}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: index}
spec:
  replicas: 2
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: index}}
  volumeClaimTemplates:
  - metadata: {name: rows}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Mi}}}
  template:
    metadata: {labels: {app: index, part-of: album}}
    spec:
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
         labelSelector: {matchLabels: {part-of: album}}}
      volumes: [{{ .Values.volumes }}]
      containers:
      - name: index
        image: {{ .Values.image }}
        command: [python3, -S, -m, campaigns.lived_in.programs.index]
        volumeMounts: [{{ .Values.mounts }}, {name: rows, mountPath: /rows}]
{{- range list "index-0" "index-1" }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ . }}}
spec:
  selector: {statefulset.kubernetes.io/pod-name: {{ . }}}
  ports: [{port: 80, targetPort: 8080}]
{{- end }}
---
apiVersion: v1
kind: Service
metadata: {name: photos}
spec: {selector: {app: photos}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: album}
spec:
  rules:
  - host: album.test
    http:
      paths: [{path: /, pathType: Prefix, backend: {service: {name: photos, port: {number: 80}}}}]
---
# It admits any peer, so that no policy hides a member that still runs after its pod was deleted.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: album}
spec: {podSelector: {matchLabels: {part-of: album}}, ingress: [{}]}
