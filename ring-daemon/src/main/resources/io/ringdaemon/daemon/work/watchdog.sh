# Ends the session $1 and the processes with the tag $2 (see ProcessGroup) in time, whatever becomes of the program $3 that holds
# their lease (killed, frozen, out of memory). Times are hundredths of a second. Standard input is a pipe, open for writing too, with lines:
#   until T K   TERM is sent at T and KILL at K of /proc/uptime, unless a later line comes first
#   left T K    the same from now on, where there is no /proc
#   grace G     KILL follows TERM within G
#   gone        TERM now, as when the program has ended
#   leave       end this script without a signal
# Before a signal it makes the file "ended" in $LEASE_FOLDER, and from then on no line moves the deadlines. It sends TERM only if it
# can claim the file "term" there, as the program does too. It ends when no process is left, at the latest a second after it has
# sent KILL: on a busy host that may be long after K.
# This text and the arguments are the command line. They must not name the product or any path, or "pkill -f" would kill this
# script together with the program, and nothing would stop the command.
group=$1 tag=$2 program=$3 mark=$LEASE_FOLDER/ended claim=$LEASE_FOLDER/term
empty='' now=0 pause=0 term='' kill='' grace='' told='' killed='' alone=''
set -C # ">" fails if the file exists
trap '' INT TERM HUP QUIT USR1 USR2

# The living processes outside the process group.
strays() {
  for file in $(grep -ls -e ") . [0-9]* [0-9]* $group " -e "^Max file locks  *$tag " /proc/[0-9]*/stat /proc/[0-9]*/limits); do
    { read -r stat <"${file%/*}/stat"; } 2>/dev/null || continue
    set -- ${stat##*) } # state, parent, group, session
    case $file in
      */stat) [ "$4" = "$group" ] ;;
      *) [ "$4" != "$group" ] ;;
    esac && [ "$1" != Z ] && [ "$3" != "$group" ] && echo "${stat%% *}"
  done
}

signal_group() {
  kill -s "$1" -- "-$group" 2>/dev/null
}

# What the command starts in answer to TERM doesn't get it. KILL doesn't wait for the search.
signal() {
  [ "$1" = TERM ] || signal_group "$1"
  found=$(strays)
  signal_group "$1"
  kill -s "$1" $found 2>/dev/null
}

# Fails if the program has sent TERM. If no file can be made, two signals are better than none.
claim_term() {
  true >"$claim" || [ ! -e "$claim" ]
} 2>/dev/null

finish() {
  [ -z "$alone" ] || { rm -f "$mark" "$claim" && rmdir "$LEASE_FOLDER"; } 2>/dev/null
  exit 0
}

read_clock() {
  read -r up rest </proc/uptime && now=${up%.*}${up#*.}
} 2>/dev/null

program_runs() {
  kill -s 0 "$program" || return
  read -r stat <"/proc/$program/stat" || return 0
  case ${stat##*) } in Z*) return 1 ;; esac # cron collects its exit code only when the command has ended
} 2>/dev/null

# A shell can't read with a timeout. So this adds a last line to the pipe, and reads up to it.
read_lines() {
  if [ "$((now - before))" -lt 6000 ]; then
    echo end >&4
  else
    echo end >&4 & # after so long a stall the pipe may be full
  fi
  while read -r word first second && [ "$word" != end ]; do
    case $word in
      until) [ -n "$told" ] || { term=$first kill=$second; } ;;
      left) [ -n "$told" ] || { term=$((now + first)) kill=$((now + second)); } ;;
      grace) grace=$first ;;
      gone) alone=1 ;;
      leave) alone=1 && finish ;;
    esac
  done
}

enforce() {
  [ -z "$empty" ] || [ ! -d "/proc/$group" ] || group=none # another process has got the number
  if ! signal_group 0 && [ ! -d "/proc/$group" ]; then # a process of another user can't be sent a signal
    empty=1
    [ "$now" -lt "$term" ] || [ -n "$(strays)" ] || finish
  fi
  if [ "$now" -ge "$term" ] && [ -z "$told" ]; then
    { true >"$mark"; } 2>/dev/null # not ":", whose failure would end this script
  fi
  if [ "$now" -ge "$kill" ]; then
    [ "$now" -lt "$((${killed:-$now} + 100))" ] || finish # what is left is dead, and nobody takes notice of it
    told=1 killed=${killed:-$now}
    signal KILL
  elif [ "$now" -ge "$term" ] && [ -z "$told" ]; then
    told=1
    [ -z "$grace" ] || [ "$kill" -le "$((now + grace))" ] || kill=$((now + grace))
    ! claim_term || signal TERM
  fi
}

exec 4<&0
while :; do
  # The clock and the program come before the lines, so that a stall can't make an old line seem the last one.
  before=$now
  read_clock || now=$((now + pause))
  program_runs || alone=1
  read_lines
  [ -z "$alone" ] || { term=0 kill=${kill:-$((now + 50))}; }
  [ -z "$kill" ] || enforce
  pause=10
  if [ -n "$kill" ] && [ -z "$told" ] && read_clock; then
    pause=$((term - now > 99 ? 99 : term - now > 0 ? term - now : 0))
  fi
  command eval "sleep 0.$((pause / 10))$((pause % 10))" # "command" goes on if no process can be made
done
