# shellcheck shell=sh
# Saves the caller's environment and signals for the command that ring-daemon runs. Part of launcher.sh.

# For save_caller_state. This comes first, because dash unblocks all signals when it runs a command.
case ${1:-} in
  job | lead | register | work) ring_daemon_signals=$(sed -n 's/^Sig\(Blk\|Ign\):\t//p' /proc/self/status 2>/dev/null) || ring_daemon_signals= ;;
esac

save_variable() {
  ring_daemon_saved=$((ring_daemon_saved + 1))
  export "RING_DAEMON_ENV_$ring_daemon_saved=$1"
}

# Shells drop and change variables, and Java changes how signals are handled. This saves both as they were when this script started,
# for CallerState. Fails without /proc or the GNU tools.
save_caller_state() {
  { [ -r "/proc/$$/environ" ] && env -S 'sh -c :' && sed -z '' /dev/null; } 2>/dev/null || return 1
  ring_daemon_saved=0
  eval "$(LC_ALL=C sed -z "s/'/'\\\\''/g; s/.*/save_variable '&';/" "/proc/$$/environ" | tr -d '\0')"
  if env --default-signal sh -c : 2>/dev/null; then
    export RING_DAEMON_SIGNALS="$ring_daemon_signals"
  fi
}

# For "job", "lead", "register" and "work", whose environment belongs to their command. Sets ring_daemon_options: RING_DAEMON_JAVA_OPTS, and those of the
# command's Java options that say how to reach the daemon and where to write.
prepare_for_command() {
  # Java would raise the limit of open files, and answer SIGQUIT in the command's output.
  ring_daemon_options="-XX:-MaxFDLimit -XX:+DisplayVMOutputToStderr"
  for ring_daemon_option in ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${JAVA_OPTS:-} ${_JAVA_OPTIONS:-}; do
    case $ring_daemon_option in
      -Djavax.net.ssl.* | -Djava.net.prefer* | -Djava.io.tmpdir=*) ring_daemon_options="$ring_daemon_options $ring_daemon_option" ;;
    esac
  done
  ring_daemon_options="$ring_daemon_options ${RING_DAEMON_JAVA_OPTS:-}"
  if save_caller_state; then
    unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
  fi
}
