# shellcheck shell=sh
# Waits for the lock $JOB_LOCK, kills what is left of the systemd unit $1, also its commands for stopping, and ends when it is
# inactive. Then it removes $JOB_ENV_FILE. $2 "service" or "cron".
# This text is an argument of a unit, where systemd would expand variables in braces. The paths are in the environment, because
# they name the product, and "pkill -f" with that name must not kill this script together with the job.
exec 9>>"$JOB_LOCK"
flock 9 || exit

ended() {
  case $(systemctl show --value -p ActiveState -- "$1") in
    inactive | failed) return 0 ;;
  esac
  return 1
}

systemctl stop --no-block -- "$1" 2>/dev/null # cancels a start or restart that waits
until ended "$1"; do
  systemctl kill --signal=KILL -- "$1" 2>/dev/null
  sleep 0.1
done
[ "$2" = cron ] || systemctl kill --signal=KILL -- "$1" 2>/dev/null # what KillMode=process has spared
rm -f "$JOB_ENV_FILE"
