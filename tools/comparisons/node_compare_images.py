"""The images of node-compare. Their program writes what it sees to /out, and then does what
the tool writes to its pipe. It does not poll, because hundreds of containers run at once."""

from images import Image

PLAIN, RENAMED, CONFIGURED = (f"martlet.local/{name}:1" for name in ("plain", "renamed", "set"))
PULLED = "REGISTRY/team/pulled:@1"

OBSERVE = r"""#!/bin/sh
mask=$(umask); umask 0; arguments=$(printf '[%s]' "$0" "$@")
test -t 0 && terminal=yes; test -p /dev/stdin && input=pipe
note() { echo "$NAME $*" >>/out/log; }
look() {
  (
    echo "==> process <=="; echo "arguments=$arguments"; echo "directory=$PWD"; echo "mask=$mask"
    echo "terminal=$terminal"; echo "input=$input"; test $$ != 1 || echo first=yes
    echo "==> variable <=="; env
    echo "==> namespace <=="; stat -Lc %n=%i /proc/$$/ns/net /proc/$$/ns/ipc /proc/$$/ns/pid
    echo "==> file <=="
    find -L /v /var/run/secrets -name '..*' -prune -o -exec stat -Lc '%n=%A %u %g' {} +
    stat -Lc '%n=%A %u %g' /etc/hosts /etc/resolv.conf "$MESSAGE"
    echo "==> content <=="
    find -L /v -name '..*' -prune -o -type f ! -name token -exec grep -Hna '' {} +
    cd /sys/fs/cgroup
    head -n 200 /proc/$$/status /proc/$$/mountinfo /proc/$$/oom_score_adj /proc/$$/limits \
      /etc/hosts /etc/resolv.conf /proc/sys/kernel/hostname /proc/sys/kernel/shm_rmid_forced \
      /proc/sys/net/ipv4/tcp_fin_timeout memory/memory.limit_in_bytes \
      memory/memory.memsw.limit_in_bytes cpu/cpu.cfs_quota_us cpu/cpu.shares memory.max cpu.max \
      cpu.weight
  ) >"/out/$NAME.new" 2>/dev/null
  mv "/out/$NAME.new" "/out/$NAME.facts"
}
await() { until "$@"; do sleep 0.3; done; }
is_signalled() { sed '1,/^step delete/d' /out/log | grep -q "^$1 signal"; }
stop() {
  trap '' TERM USR1
  # A sidecar's signal must not wait for a debugger's end.
  if test -e /out/deleted && test -n "$FOLLOWS"; then await is_signalled "$FOLLOWS"; fi
  note signal "$1"; : >"/out/$NAME.live"
  # A sidecar's hook must not wait for this container's end.
  test ! -e /out/deleted || for other in $AWAITS; do await grep -q "^$other preStop" /out/log; done
  # The kernel kills a debugger with its target, which would race with the agent's signal to it.
  if test -e /out/ending && test -e "/out/$NAME.debugger"
  then await test ! -e "/proc/$(cat "/out/$NAME.debugger")"; fi
  # Time for an agent to signal a sidecar too early.
  sleep 0.3; note exit; exit "$STOP_CODE"
}
leave() {
  seq "${LOG_LINES:-1}" | sed "s/^/said in the log$LOG_PADDING /"
  test -z "$WORD" || echo "said $WORD" >"$MESSAGE"
  test -z "$MESSAGE_BYTES" || seq 999 | sed 's/^/said /' | head -c "$MESSAGE_BYTES" >"$MESSAGE"
  note exit
}
if test "$ROLE" = stubborn; then trap '' TERM USR1
else trap 'stop TERM' TERM; trap 'stop USR1' USR1; fi
rm -f "/out/$NAME.debugger"; test -z "$TARGET" || echo $$ >"/out/$TARGET.debugger"
look; note start; : >"/out/$NAME.fresh"; : >"/out/$NAME.up"
case $ROLE in
  flaky) test -e "/out/$NAME.failed" || { : >"/out/$NAME.failed"; leave; exit 3; }; leave; exit ;;
  succeeds) leave; exit 0 ;;
  fails) leave; exit 3 ;;
esac
test -z "$PORT" || httpd -p "$PORT" -h /
(exec 3<>"/out/$NAME.pipe"; while read -r line <&3; do eval "$line"; done) &
wait $!
"""
HOOK = """#!/bin/sh
echo "$NAME preStop $QUERY_STRING $HTTP_X_WORD" >>/out/log
printf 'Content-Type: text/plain\\r\\n\\r\\n'
"""
FILES = {"/bin/observe": OBSERVE, "/cgi-bin/hook": HOOK,
         "/etc/passwd": "root:x:0:0::/:/bin/sh\ncook:x:4400:4401::/tmp:/bin/sh\n",
         "/etc/group": "root:x:0:\ncooks:x:4401:\nkitchen:x:4402:cook\n"}


def pulled(word: str) -> Image:
    return Image(FILES, Cmd=["observe", word])


def images() -> dict[str, Image]:
    """Those that both nodes have from the start."""
    return {PLAIN: Image(FILES, Cmd=["observe", "plain"]),
            RENAMED: Image(FILES, Cmd=["observe", "renamed"]),
            CONFIGURED: Image(FILES, Entrypoint=["observe", "entry"], Cmd=["default"], User="cook",
                              WorkingDir="/cgi-bin", StopSignal="SIGUSR1",
                              Env=["PATH=/bin", "PLAIN=image", "BAKED=in"])}
