# Becomes the command given (from $6 on) once a watchdog over its processes is there. Sets no variables: they might be the command's.
# $1 the directory with the named pipes, $2 the tag of the command's processes (see Membership), $3 watchdog.sh, $4 session.sh,
# $5 the program that holds the lease
tag() {
  [ ! -r /proc/self/limits ] || ulimit -S -x "$1" || ulimit -S -w "$1" # dash has -w
} 2>/dev/null
tag 1073741823 # the helpers belong to no command, and must outlast one that this one is part of
exec 4<>"$1/pipe"
# In a subshell of its own, so that the command doesn't find a child it never had.
(LEASE_FOLDER=$1 sh -c "$4" session sh -c "$3" watchdog "$$" "$2" "$5" <&4 4<&- >/dev/null 2>&1 &)
# Standard error is passed on by a process of its own, which lasts as long as anybody writes to it. A terminal stays a terminal.
if [ -p "$1/errors" ] && [ ! -t 2 ] && command -v tee >/dev/null; then
  exec 3<>"$1/errors" 4<"$1/errors" 5>"$1/errors" 3<>"$1/copy" 6>"$1/copy" 3>&-
  (
    trap '' INT TERM HUP QUIT PIPE
    sh -c "$4" session tee /dev/fd/6 <&4 >&2 2>/dev/null 4<&- 5>&- &
  )
  exec 2>&5 5>&- 6>&-
fi
# The program puts a prefix before each line. The pipes are open for reading too, so that its death causes no SIGPIPE.
if [ -p "$1/output" ]; then
  exec 1<>"$1/output" 2<>"$1/copy"
fi
rm -f "$1/errors" "$1/output" "$1/copy" "$1/pipe"
tag "$2"
shift 5
exec "$@" 4<&-
