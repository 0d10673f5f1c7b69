# shellcheck shell=sh
# Proves that the commands of the program $1 have ended after that program has died (see Guard). $2 is the part of this process's
# name that is unique. $3 is the time from TERM to KILL, in hundredths of a second. Only the program writes to standard input:
#   command N TAG SESSION STARTED FOLDER   the command number N runs (see Membership and watchdog.sh)
#   unknown N                              its processes can't be named, so there is no proof
#   ended N                                none of its processes is left
#   elsewhere 1, elsewhere 0               whether the script $GUARD_ELSEWHERE has to end work outside these processes
# The proof is the name "ended-$2" in /proc, which only this process can give itself. In any doubt it exits without that.
# The arguments must not name the product or any path, or "pkill -f" would kill this script together with the program.
# shellcheck source-path=SCRIPTDIR disable=SC2086 # lists of numbers and of files in /proc are to be split
. ./processes.sh
program=$1 name=$2 grace=$3
count=0 elsewhere=0 entry='' now=0
set -C # ">" fails if the file exists
trap '' INT TERM HUP QUIT USR1 USR2 PIPE

tag() {
  # shellcheck disable=SC3045 # dash has -w, other shells have -x
  ulimit -S -x "$1" || ulimit -S -w "$1"
}

rename() {
  printf %s "$1-$name" >|/proc/self/comm
}

read_clock() {
  read -r up _ </proc/uptime || exit
  now=${up%.*}${up#*.}
}

any_runs() {
  for pid do
    ! runs "$pid" || return 0
  done
  return 1
}

# Sets what to search for: the commands for whose folder the function $1 succeeds.
choose() {
  tags=none n=0
  while [ "$n" -lt "$count" ]; do
    eval "entry=\${command$n:-}"
    n=$((n + 1))
    case $entry in '' | unknown) continue ;; esac
    "$1" "${entry#* * * }" || continue
    folder=${entry#* * * }
    read_notes "$folder"
    add $entry
  done
}

add() {
  tags="$tags|$1"
  know "$2.$3"
}

# Whether a command itself runs. One that is just starting has neither its session nor its tag.
command_runs() {
  for each in $known; do
    ! runs "${each%.*}" || reused "$each" || return 0
  done
  return 1
}

# Fails if the program or a watchdog has sent TERM. If no file can be made, two signals are better than none.
# shellcheck disable=SC2317 # "choose" calls it
claim_term() {
  true >"$1/term" || [ ! -e "$1/term" ]
}

# Without tags, or where the processes of other users are hidden, a search could miss some.
tag "$helper" # this script must outlast a command that its program is part of
read_limit $$ && [ "$limit" = "$helper" ] && (tag 2147483647) && read_stat 1 && rename guard || exit
echo ready

while read -r word number rest; do
  case $word in
    command) eval "command$number=\$rest" ;;
    unknown) eval "command$number=unknown" ;;
    ended) unset "command$number" ;;
    elsewhere) elsewhere=$number && continue ;;
    *) exit ;;
  esac
  [ "$number" -lt "$count" ] || count=$((number + 1))
done

# The program has died. Without proof there is no hurry, and the watchdogs stop the commands.
n=0
while [ "$n" -lt "$count" ]; do
  eval "[ \"\${command$n:-}\" != unknown ]" || exit
  n=$((n + 1))
done

read_clock
began=$now
choose claim_term
search 4
signal_found TERM

while :; do
  read_clock
  [ "$((now - began))" -lt "$((grace + 6000))" ] || exit # KILL doesn't end a process of another user, or one that hangs in the kernel
  late=$((now - began >= grace))
  if [ "$late" = 1 ] || ! any_runs $found; then # cheaper than a search
    choose true
    starting=''
    ! command_runs || starting=1
    ! none_left || [ -n "$starting" ] || runs "$program" || break
    [ "$late" = 0 ] || signal_found KILL
  fi
  if [ "$((now - began))" -lt 200 ]; then sleep 0.02; else sleep 0.12; fi # most commands end within 2 s
done

[ "$elsewhere" = 0 ] || (eval "$GUARD_ELSEWHERE") || exit
choose true                # a watchdog may have noted something since
[ -z "$untagged" ] || exit # a process without a tag may have started others that no search finds
rename ended
sleep 3 # the daemon looks ten times a second
exit 0  # or else the shell might become "sleep", and lose its name
