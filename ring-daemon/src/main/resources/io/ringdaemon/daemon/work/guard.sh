# shellcheck shell=sh
# Proves that the commands of the program $1 have ended after that program has died (see Guard). $2 is the part of this process's
# name that is unique. $3 is the time from TERM to KILL, in hundredths of a second. Only the program writes to standard input:
#   command N TAG SESSION STARTED FOLDER   the command number N runs (see ProcessGroup and watchdog.sh)
#   unknown N                              its processes can't be named, so there is no proof
#   ended N                                none of its processes is left
#   elsewhere 1, elsewhere 0               whether the script $GUARD_ELSEWHERE has to end work outside these processes
# The proof is the name "ended-$2" in /proc, which only this process can give itself. In any doubt it exits without that.
# The arguments must not name the product or any path, or "pkill -f" would kill this script together with the program.
# shellcheck disable=SC2086 # lists of numbers and of files in /proc are to be split
program=$1 name=$2 grace=$3
count=0 elsewhere=0 sessions='' tags='' entry='' found='' now=0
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

# Reads the state of the process $1. It fails if there is none.
read_stat() {
  stat=''
  while read -r line; do # a name can have several lines
    stat=$line
  done <"/proc/$1/stat"
  set -- ${stat##*) }
  [ $# -ge 20 ] && state=$1 threads=${18} started=${20}
}

# A process whose first thread has ended is shown as a zombie, although its other threads go on.
runs() {
  read_stat "$1" && { [ "$state" != Z ] || [ "$threads" -gt 1 ]; }
}

any_runs() {
  for pid do
    ! runs "$pid" || return 0
  done
  return 1
}

# Sets the sessions and tags to search for: those of the commands for whose folder the function $1 succeeds.
choose() {
  sessions=none tags=none n=0
  while [ "$n" -lt "$count" ]; do
    eval "entry=\${command$n:-}"
    n=$((n + 1))
    case $entry in '' | unknown) continue ;; esac
    "$1" "${entry#* * * }" || continue
    add $entry
  done
}

add() {
  tags="$tags|$1"
  if ! read_stat "$2" || [ "$started" = "$3" ]; then # or else another process has got the number
    sessions="$sessions|$2"
  fi
}

# Fails if the program or a watchdog has sent TERM. If no file can be made, two signals are better than none.
# shellcheck disable=SC2317 # "choose" calls it
claim_term() {
  true >"$1/term" || [ ! -e "$1/term" ]
}

files() {
  for folder do
    echo "$folder/stat $folder/limits"
  done
}

# Sets found to the commands' living processes among the folders given. A command that is just starting has only its number.
# This script's own file comes last and always matches, which shows that grep has read all others.
search() {
  found='' complete='' last=''
  pattern="^($sessions) \(|\) . [0-9]+ [0-9]+ ($sessions) [-0-9 ]*\$|^Max file locks +($tags) |^Pid:"
  # shellcheck disable=SC2013,SC2046
  for file in $(grep -lsE "$pattern" $(files "$@") "/proc/$$/status"); do
    pid=${file#/proc/} && pid=${pid%/*}
    if [ "$pid" = $$ ]; then
      complete=1
    elif [ "$pid" != "$last" ] && runs "$pid"; then
      found="$found $pid" last=$pid
    fi
  done
  [ -n "$complete" ]
}

# Whether no process is left. During a search a process can start another one and end. So the search goes on with the processes that
# are new, until all of these have lived long enough to be examined.
none_left() {
  pass=$((${pass:-0} + 1)) round=0
  while [ "$round" -lt 50 ]; do
    new=''
    for folder in /proc/[0-9]*; do
      eval "[ \"\${seen${folder#/proc/}:-}\" = $pass ] || new=\"\$new $folder\" seen${folder#/proc/}=$pass"
    done
    [ -n "$new" ] || return 0
    search $new && [ -z "$found" ] || return 1
    round=$((round + 1))
    [ "$round" -gt 1 ] || continue
    for folder in $new; do
      runs "${folder#/proc/}" || continue 2
    done
    return 0
  done
  return 1
}

# Without tags, or where the processes of other users are hidden, a search could miss some.
tag unlimited # this script must outlast a command that its program is part of
(tag 1073741823 && grep -q '^Max file locks  *1073741823 ' /proc/self/limits) && read_stat 1 && rename guard || exit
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
search /proc/[0-9]*
[ -z "$found" ] || kill -s TERM $found
choose true

while :; do
  read_clock
  [ "$((now - began))" -lt "$((grace + 6000))" ] || exit # KILL doesn't end a process of another user, or one that hangs in the kernel
  late=$((now - began >= grace))
  if [ "$late" = 1 ] || ! any_runs $found; then # cheaper than a search
    ! none_left || runs "$program" || break
    [ "$late" = 0 ] || [ -z "$found" ] || kill -s KILL $found
  fi
  if [ "$((now - began))" -lt 200 ]; then sleep 0.02; else sleep 0.12; fi # most commands end within 2 s
done

[ "$elsewhere" = 0 ] || (eval "$GUARD_ELSEWHERE") || exit
rename ended
sleep 3 # the daemon looks ten times a second
exit 0  # or else the shell might become "sleep", and lose its name
