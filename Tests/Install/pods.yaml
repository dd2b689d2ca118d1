# The checks choose among these by the label `app`.
apiVersion: v1
kind: Pod
metadata: {name: limited, labels: {app: limited}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: martlet.local/busybox:1
      command: [sleep, "99999"]
      resources: {requests: {cpu: 500m}, limits: {cpu: 1500m, memory: 64Mi}}
---
# A child runs out of memory at once. Its parent would outlive it, and succeed.
apiVersion: v1
kind: Pod
metadata: {name: greedy, labels: {app: greedy}}
spec:
  restartPolicy: Never
  containers:
    - name: main
      image: martlet.local/busybox:1
      command:
        - sh
        - -c
        - |
          read group </sys/fs/cgroup/memory.oom.group; echo "$group"
          dd if=/dev/zero of=/dev/null bs=200M count=1; sleep 5; echo survived
      resources: {limits: {memory: 24Mi}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, labels: {app: db}}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 200
      securityContext: {runAsUser: 65534, runAsGroup: 65534}
      containers:
        - name: main
          image: martlet.local/busybox:1
          env:
            - {name: PATH, value: "/bin:/usr/postgres"}
            - {name: PGDATA, value: /data/pg}
            - {name: PGHOST, value: 127.0.0.1}
            - {name: PGUSER, value: postgres}
          command:
            - sh
            - -ec
            - |
              [ -e /data/pg ] || { cp -r /usr/empty /data/pg; chmod 700 /data/pg; }
              exec postgres -k '' -h 127.0.0.1
          lifecycle:
            preStop:
              exec:
                # It takes longer than logind waits by default, and records whether the host's units still run.
                command:
                  - sh
                  - -c
                  - |
                    sleep 8
                    [ -L /units/invocation:job.service ] && when=early || when=late
                    psql -c "insert into notes values ('$when hook')"
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: units, mountPath: /units, readOnly: true}
            - {name: usr, mountPath: /usr}
            - {name: lib, mountPath: /lib}
            - {name: lib64, mountPath: /lib64}
      volumes:
        - {name: units, hostPath: {path: /run/systemd/units}}
        - {name: usr, hostPath: {path: /job/postgres/usr}}
        - {name: lib, hostPath: {path: /job/postgres/lib}}
        - {name: lib64, hostPath: {path: /job/postgres/lib64}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
