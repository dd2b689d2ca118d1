# With this, an upgrade waits until someone resumes the Job of its first hook.
gate: false
# The fixture sets these: the image, and the mounts of the host's programs.
image: ""
mounts: ""
volumes: ""
