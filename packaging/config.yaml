# The keys are the flags of `martlet server` or `martlet agent`, without the leading dashes.
#
# On the first server:
# cluster-init: true
#
# On every other host, with a token from `martlet token create`, or with a random
# secret that the first server has as its `token` too:
# server: https://192.0.2.1:6443
# token: TOKEN
#
# On servers, to keep the backups off the host:
# backup-repository: s3:https://s3.example.com/backups/production
# backup-password-file: /etc/martlet/backup.password

# A reboot waits while the pods stop. Add other settings of the node to this list.
kubelet-arg:
  - shutdown-grace-period=60s
  - shutdown-grace-period-critical-pods=15s
