# shellcheck shell=sh
# Stands for the systemd unit $1 as the command of a job: starts it, lasts as long as its work, stops it at TERM, and ends with its exit code.
# $2 "service" or "cron", $3 the lock that this script holds while it lives, $4 unit-kill.sh. Needs no D-Bus, unlike "systemctl start --wait".
unit=$1 kind=$2 lock=$3 kill=$4
folder=/run/systemd/system/$unit.d
began=$(date +%s.%6N)

show() {
  systemctl show --value -p "$1" -- "$unit"
}

stop() { # and exit with $1
  trap '' TERM INT
  systemctl stop -- "$unit"
  rm -f "$folder/ring-daemon-job.env"
  exit "$1"
}

fail() { # with the exit code $1 and the end of the unit's log
  journalctl --sync
  journalctl --quiet --unit="$unit" --since="@$began" --lines=100 --output=cat >&2
  stop "$1"
}

# The unit has its own control group, so KILL for this script doesn't reach it. The guard waits for the lock, and passes KILL on.
exec 9>"$lock"
flock 9 || exit
systemd-run --quiet --collect --description="Kills $unit if its job is killed" --property=DefaultDependencies=no \
  --setenv=JOB_LOCK="$lock" --setenv=JOB_ENV_FILE="$folder/ring-daemon-job.env" sh -c "$kill" unit-kill "$unit" "$kind" || exit
trap 'stop 143' TERM INT
trap '' HUP QUIT USR1 USR2 PIPE

# systemd reads an environment file at each start, so only the first run after a boot needs a reload.
mkdir -p "$folder"
printf 'JOB_NAME=%s\nJOB_EPOCH=%s\n' "$JOB_NAME" "$JOB_EPOCH" >"$folder/ring-daemon-job.env" || exit
if [ ! -s "$folder/ring-daemon-job.conf" ] || ! show EnvironmentFiles | grep -q ring-daemon-job.env; then
  printf '[Service]\nEnvironmentFile=-%s\n' "$folder/ring-daemon-job.env" >"$folder/ring-daemon-job.conf"
  systemctl daemon-reload || exit
fi

# Starting an active unit does nothing: a service would lack its epoch, and a cron job with RemainAfterExit wouldn't run.
verb=start
if [ "$kind" = service ] || [ "$(show SubState)" = exited ]; then
  verb=restart
fi
systemctl "$verb" -- "$unit" &
wait $!
started=$?

# Restart= of a cron job repeats its work here. A service that has crashed ends its run, so that another host gets a chance.
while :; do
  main=$(show MainPID)
  state=$(show SubState,NRestarts | sort | tr '\n' ' ')
  case "$kind $state" in
    *" dead " | *" failed " | cron*" exited " | service*" auto-restart ") break ;;
    "service "[1-9]*) fail 1 ;;
    cron*" auto-restart ") started=0 ;;
  esac
  # Asking systemd costs far more than looking at the main process.
  for _ in $(seq 30); do
    sleep 1 &
    wait $!
    [ -d "/proc/${main:-0}" ] || break
  done
done

status=$(show ExecMainStatus)
case $(show Result):$status in
  success:*) [ "$started" = 0 ] || fail 1 ;;
  exit-code:[1-9]*) fail "$status" ;;
  signal:[1-9]* | core-dump:[1-9]*) fail $((128 + status)) ;;
  *) fail 1 ;;
esac
stop 0
