banner: open
database: db
# With this, an upgrade waits until someone resumes the Job of its hook.
gate: false
# The fixture sets these: the image, the mounts of the host's programs, and a line of htpasswd.
image: ""
mounts: ""
volumes: ""
login: ""
