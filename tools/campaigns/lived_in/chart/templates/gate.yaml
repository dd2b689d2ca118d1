{{- if .Values.gate }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-gate
  annotations: {helm.sh/hook: pre-upgrade, helm.sh/hook-delete-policy: hook-succeeded}
spec:
  suspend: true
  template:
    spec:
      restartPolicy: Never
      containers: [{name: gate, image: {{ .Values.image }}, command: [sh, -c, exit]}]
{{- end }}
