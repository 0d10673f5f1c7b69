# shellcheck shell=sh
# Ends the session $1 and the processes with the tag $2 (see Membership) in time, whatever becomes of the program $3 that holds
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
# shellcheck source-path=SCRIPTDIR
. ./processes.sh
group=$1 tags=$2 program=$3 folder=$LEASE_FOLDER mark=$LEASE_FOLDER/ended claim=$LEASE_FOLDER/term
empty='' now=0 pause=0 term='' kill='' grace='' told='' killed='' alone=''
set -C # ">" fails if the file exists
trap '' INT TERM HUP QUIT USR1 USR2

signal_group() {
  kill -s "$1" -- "-$group" 2>/dev/null
}

# The search comes first: a signal may end the parent that leads to a process, and what the command starts in answer to TERM must
# not get it. KILL can't wait for the search, so the group is frozen meanwhile.
signal() {
  [ "$1" = TERM ] || signal_group STOP
  read_notes "$folder"
  search 4
  signal_group "$1"
  signal_found "$1"
}

# Fails if the program has sent TERM. If no file can be made, two signals are better than none.
claim_term() {
  true >"$claim" || [ ! -e "$claim" ]
} 2>/dev/null

finish() {
  [ -z "$alone" ] || [ -z "$untagged" ] || sleep 10 # a guard must find the notes
  [ -z "$alone" ] || { rm -f "$mark" "$claim" "$folder/untagged" "$folder"/session.* && rmdir "$folder"; } 2>/dev/null
  exit 0
}

read_clock() {
  read -r up _ </proc/uptime && now=${up%.*}${up#*.}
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
      leave) alone=1 untagged='' && finish ;;
    esac
  done
}

enforce() {
  [ -z "$empty" ] || [ ! -d "/proc/$group" ] || group=none # another process has got the number
  if ! signal_group 0 && [ ! -d "/proc/$group" ]; then # a process of another user can't be sent a signal
    empty=1
    if [ "$now" -ge "$term" ]; then
      read_notes "$folder"
      ! none_left || finish
    fi
  fi
  if [ "$now" -ge "$term" ] && [ -z "$told" ]; then
    { true >"$mark"; } 2>/dev/null # not ":", whose failure would end this script
  fi
  if [ "$now" -ge "$kill" ]; then
    if [ "$now" -ge "$((${killed:-$now} + 100))" ]; then # what is left is dead and not collected, or can't be killed
      [ -z "$found" ] || [ -z "$untagged" ] || exit 0    # only the notes lead to it, so they stay
      finish
    fi
    told=1 killed=${killed:-$now}
    signal KILL
  elif [ "$now" -ge "$term" ] && [ -z "$told" ]; then
    told=1
    [ -z "$grace" ] || [ "$kill" -le "$((now + grace))" ] || kill=$((now + grace))
    ! claim_term || signal TERM
  fi
}

exec 4<&0
read_stat "$group" || started=0
know "$group.$started"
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
