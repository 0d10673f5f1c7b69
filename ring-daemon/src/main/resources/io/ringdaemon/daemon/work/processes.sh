# shellcheck shell=sh
# Finds the processes of commands, for guard.sh and watchdog.sh. The class Membership states the rule, and follows it too.
# The caller sets tags, joined with "|", and folder, where notes are left for others. It calls "know" and "read_notes".
# This text is part of the watchdog's command line, so it must not name the product or any path.
# shellcheck disable=SC2086,SC2034 # lists of numbers and of files in /proc are to be split; the callers read some variables
helper=1073741823 tags=none folder='' known='' found='' untagged='' pass=0
group=none # a process group that the caller signals as a whole

# Reads the state of the process $1. It fails if there is none.
read_stat() {
  stat=''
  while read -r line; do # a name can have several lines
    stat=$line
  done <"/proc/$1/stat"
  set -- ${stat##*) }
  [ $# -ge 20 ] && state=$1 pgrp=$3 session=$4 threads=${18} started=${20}
} 2>/dev/null

read_limit() {
  while read -r _ first second limit _; do
    [ "$first $second" != 'file locks' ] || return 0
  done <"/proc/$1/limits"
  return 1
} 2>/dev/null

# A process whose first thread has ended is shown as a zombie, although its other threads go on.
runs() {
  read_stat "$1" && { [ "$state" != Z ] || [ "$threads" -gt 1 ]; }
}

# Adds the session $1, which is SESSION.STARTED: its number, and when one of its processes started. Fails if it is known.
know() {
  case "$known " in *" ${1%.*}."*) return 1 ;; esac
  known="$known $1"
}

# Whether a later process has got the number of the session $1.
reused() {
  read_stat "${1%.*}" && [ "$started" -gt "${1#*.}" ]
}

note() {
  [ -z "$folder" ] || true >>"$folder/$1" # not ":", whose failure would end this script
}

# Adds what others have noted in the folder $1.
read_notes() {
  [ -e "$1/untagged" ] || return 0
  untagged=1
  for file in "$1"/session.*; do
    [ ! -e "$file" ] || know "${file##*/session.}"
  done
}

# Takes the process $1, which "runs" has just read. $2 is "limits" if it has one of the tags.
take() {
  limit=own
  if [ "$2" != limits ]; then
    read_limit "$1" && [ "$limit" != "$helper" ] || return 0
    case "|$tags|" in
      *"|$limit|"*) limit=own ;;
      *)
        untagged=1
        note untagged
        ! know "$session.$started" || note "session.$session.$started"
        ;;
    esac
  fi
  found="$found $1" parents="$parents|$1" more=1
  case $limit in
    [12]?????????) nested="$nested $1" ;;
    *) [ "$pgrp" = "$group" ] || strays="$strays $1" ;;
  esac
} 2>/dev/null

# Adds to found the commands' living processes among the folders of /proc given. It fails unless grep has reached this script's own
# file, which always matches.
search_among() {
  more=1 files=''
  for each do
    files="$files $each/limits $each/stat"
  done
  while [ -n "$more" ]; do
    more='' complete='' sessions=none
    for each in $known; do
      reused "$each" || sessions="$sessions|${each%.*}"
    done
    pattern="\) . (($parents) [0-9]+ [0-9]+|[0-9]+ [0-9]+ ($sessions)) [-0-9 ]*\$|^Max file locks +($tags) |^Pid:"
    # shellcheck disable=SC2013
    for file in $(grep -lsE "$pattern" $files "/proc/$$/status"); do
      pid=${file#/proc/} && pid=${pid%/*}
      case "$found $$ " in
        *" $pid "*) [ "${file##*/}" != status ] || complete=1 ;;
        *) ! runs "$pid" || take "$pid" "${file##*/}" ;;
      esac
    done
    [ -n "$complete" ] || return 1
  done
}

# Sets found to the commands' living processes. Of those, nested have the tag of another command, and strays are the others outside
# the group. Processes start and end meanwhile, so the search goes on with the new ones, until all of these have lived long enough to
# be examined and none is a command's. It fails if that isn't so after 50 rounds, or after $1 rounds that have found something.
search() {
  found='' nested='' strays='' parents=none pass=$((pass + 1)) round=0 finds=0
  while [ "$round" -lt 50 ] && [ "$finds" -lt "$1" ]; do
    new=''
    for each in /proc/[0-9]*; do # a variable for each process, because looking through a list would take quadratic time
      [ "$each" != '/proc/[0-9]*' ] || return 1
      eval "[ \"\${seen${each#/proc/}:-}\" = $pass ] || new=\"\$new $each\" seen${each#/proc/}=$pass"
    done
    [ -n "$new" ] || return 0
    earlier=$found round=$((round + 1))
    search_among $new || return 1
    [ "$found" = "$earlier" ] || { finds=$((finds + 1)) && continue; }
    [ "$round" -gt 1 ] || continue
    for each in $new; do
      runs "${each#/proc/}" || continue 2
    done
    return 0
  done
  return 1
}

none_left() {
  search 1 && [ -z "$found" ]
}

# Sends TERM or KILL to what the last search has found outside the group. A nested command gets TERM from its own program.
signal_found() {
  if [ "$1" = KILL ]; then
    set -- KILL $strays $nested
  else
    set -- "$1" $strays
  fi
  [ $# = 1 ] || kill -s "$@" 2>/dev/null
}
