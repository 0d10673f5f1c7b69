# Ends the session $1 and the processes with the tag $3 (see ProcessGroup) in time, whatever becomes of the program that holds their
# lease (killed, frozen, out of memory). The line "leave" ends this script without a signal.
# Reads lines "until T K": TERM is sent at T and KILL at K, in hundredths of a second of /proc/uptime, unless a later line
# comes first; where there is no /proc, "left T K" tells them from now on. The end of the input means: the program is gone,
# TERM now. After a line "grace G", KILL follows TERM within G. Before either it makes the file $2; once sent nothing takes it back. Ends when no process is left, at the latest a
# second after it has sent KILL: on a busy host that may be long after K.
group=$1 mark=$2 tag=${3:-none} empty='' now=0 term='' kill='' grace='' told='' killed='' alone=''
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

finish() {
  [ -z "$alone" ] || { rm -f "$mark" && rmdir "${mark%/*}"; } 2>/dev/null
  exit 0
}

# Time comes with the ticks, in line with the rest: a reader that was kept waiting doesn't take an old deadline for the latest.
{
  while sleep 0.1; do
    read -r up rest </proc/uptime || up=''
    echo "tick ${up%.*}${up#*.}" || exit
  done 2>/dev/null &
  cat
  echo gone
  wait
} | while read -r word first second; do
  case $word in
    tick) now=${first:-$((now + 10))} ;;
    until) [ -n "$told" ] || { term=$first kill=$second; } ;;
    left) [ -n "$told" ] || { term=$((now + first)) kill=$((now + second)); } ;;
    grace) grace=$first ;;
    gone) alone=1 term=0 ;;
    leave) alone=1 && finish ;;
  esac
  # After TERM the deadline is fixed, and slow searches must not delay it.
  [ -z "$told" ] || { read -r up rest </proc/uptime && now=${up%.*}${up#*.}; } 2>/dev/null
  [ "$now" -gt 0 ] || continue
  [ -z "$alone" ] || kill=${kill:-$((now + 50))}
  [ -n "$kill" ] || continue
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
    signal TERM
  fi
done
