# Starts Java with ring-daemon's options. Sourced by bin/ring-daemon of the packages and by scripts/ring-daemon.
# find_java chooses the JVM; JAVA_OPTS is added to its options and overrides them, except for "job", "lead", "register" and "work".
# A command takes little longer than Java's own start, so the usual way through this file starts hardly any process.

# The caller sets ring_daemon_lib to the folder of this file. caller-state.sh must be read before any command runs.
. "$ring_daemon_lib/caller-state.sh"
. "$ring_daemon_lib/archive.sh"

say() {
  echo "ring-daemon: $*" >&2
}

# Java reads arguments and file names in the character set of the locale. Cron, containers and ssh often leave only ASCII, and "müller"
# becomes "m??ller". So Java gets another LC_ALL then. ProcessGroup gives the commands that ring-daemon starts the old one.
case ${LC_ALL:-${LC_CTYPE:-${LANG:-C}}} in
  C | POSIX) ring_daemon_charmap= ;;
  *) ring_daemon_charmap=$(locale charmap 2>/dev/null) || ring_daemon_charmap= ;;
esac
case $ring_daemon_charmap in
  "" | ANSI_X3.4-1968 | US-ASCII)
    export RING_DAEMON_LC_ALL="${LC_ALL:-}"
    if [ -d /usr/lib/locale/C.utf8 ]; then
      LC_ALL=C.utf8
    else
      LC_ALL=$(locale -a 2>/dev/null | grep -i -m 1 'utf-\{0,1\}8$' 2>/dev/null) || LC_ALL=C.UTF-8
    fi
    export LC_ALL
    ;;
esac

# Java passes on the error messages of the C library, and the daemon recognizes some by their English text. This variable overrides
# the locale for messages only. ProcessGroup restores it, too.
export RING_DAEMON_LANGUAGE="${LANGUAGE:-}" LANGUAGE=C

# Whether the folder $1 has Java 25 or newer. Sets java_home, java, and java_build, which changes with each update.
take_java() {
  [ -x "$1/bin/java" ] && [ -r "$1/release" ] || return 1
  java_home=$1 java=$1/bin/java java_build='' ring_daemon_major=''
  while IFS='="' read -r ring_daemon_name _ ring_daemon_line _; do
    case $ring_daemon_name in
      JAVA_VERSION) ring_daemon_major=${ring_daemon_line%%[!0-9]*} java_build="$java_build$ring_daemon_line;" ;;
      JAVA_RUNTIME_VERSION | IMPLEMENTOR) java_build="$java_build$ring_daemon_line;" ;;
    esac
  done <"$1/release"
  [ "${ring_daemon_major:-0}" -ge 25 ]
}

# Like take_java, for the program $1. It may be a link, or a script of a version manager, which must be asked for its folder.
take_java_program() {
  [ -f "$1" ] && [ -x "$1" ] || return 1
  ring_daemon_line=$1
  [ -r "${1%/java}/../release" ] && [ ! -L "$1" ] && [ ! -L "${1%/java}" ] || ring_daemon_line=$(readlink -f "$1")
  ring_daemon_line=${ring_daemon_line%/bin/java}
  [ -r "$ring_daemon_line/release" ] || ring_daemon_line=$(
    unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
    "$1" -XshowSettings:properties -version 2>&1 </dev/null | sed -n 's/^ *java.home = //p'
  )
  [ -n "$ring_daemon_line" ] && take_java "$ring_daemon_line"
}

# Chooses the Java in RING_DAEMON_JAVA_HOME, else the package's own in the folder $1, else the first that is new enough in JAVA_HOME,
# PATH or the folder $2. Older ones are no error, because they may be meant for the command of "job".
find_java() {
  if [ -n "${RING_DAEMON_JAVA_HOME:-}" ]; then
    take_java "$RING_DAEMON_JAVA_HOME" && return 0
    say "RING_DAEMON_JAVA_HOME: $RING_DAEMON_JAVA_HOME isn't the folder of Java 25 or newer. Correct the variable, or unset it."
    exit 1
  fi
  [ -n "$1" ] && take_java "$1" && return 0
  [ -n "${JAVA_HOME:-}" ] && take_java "$JAVA_HOME" && return 0
  ring_daemon_path=${PATH:-}:
  while [ -n "$ring_daemon_path" ]; do
    take_java_program "${ring_daemon_path%%:*}/java" && return 0
    ring_daemon_path=${ring_daemon_path#*:}
  done
  for ring_daemon_path in "${2:-/usr/lib/jvm}"/*; do
    take_java "$ring_daemon_path" && return 0
  done
  say "Found no Java 25 or newer in JAVA_HOME, PATH or /usr/lib/jvm. Install one, or use a package of ring-daemon that has its own."
  exit 1
}

# Sets class_path: $1 and the jars of folder $2, except those in etcd_path, which are loaded when a ring uses etcd. It begins with
# command_path, which is enough for the commands that only read.
set_class_path() {
  case $1$2 in
    *:*)
      say "$2: Java can't load programs from a folder with a colon in its path: move ring-daemon to another one"
      exit 1
      ;;
  esac
  command_path=$1
  class_path=
  etcd_path=
  for jar in "$2"/*.jar; do
    case ${jar##*/} in
      ring-* | picocli-* | jackson-* | snakeyaml-*) command_path=$command_path:$jar ;;
      failsafe-* | failureaccess-* | grpc-* | guava-* | javax.* | jetcd-* | listenablefuture-* | perfmark-* | proto-google-* | vertx-*) etcd_path=$etcd_path:$jar ;;
      *) class_path=$class_path:$jar ;;
    esac
  done
  command_path=${command_path#:} etcd_path=${etcd_path#:}
  class_path=$command_path$class_path
}

# Sets compiling: the options of the default profile for Java's compilers.
set_compiling() {
  # The optimizing compiler is for code that runs thousands of times a second. By default it would also compile, for an hour, what an
  # idle daemon does a few times a second: half of all its work.
  compiling="-XX:Tier4InvocationThreshold=150000 -XX:Tier4MinInvocationThreshold=60000 -XX:Tier4CompileThreshold=300000"
  compiling="$compiling -XX:Tier4BackEdgeThreshold=500000"
  # All other code would run much more slowly, to collect a profile for that compiler. The interpreter collects it instead.
  compiling="$compiling -XX:+UnlockDiagnosticVMOptions -XX:Tier0ProfilingStartPercentage=33"
  compiling="$compiling -XX:Tier3InvocationThreshold=600 -XX:Tier3MinInvocationThreshold=300"
  compiling="$compiling -XX:-C1ProfileBranches -XX:-C1ProfileVirtualCalls -XX:-C1ProfileCheckcasts"
  # Java would raise those thresholds while its compiler is busy, and so interpret a daemon's first 20 s under load.
  compiling="$compiling -XX:Tier3LoadFeedback=100"
  # Java would start up to a dozen compilers, which compete with a daemon that has just started, and take memory.
  compiling="$compiling -XX:CICompilerCount=2"
}

# A command ends before compiling pays, unless it has TLS or a long response.
briefly="-XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=10"

# The virtual machine looks for unused locks every 10 s, not four times a second.
resting="-XX:+UnlockDiagnosticVMOptions -XX:AsyncDeflationInterval=10000"

# Lowers memory_mib to the limit in the file $3 of the control group $2, and of each group above it. They are mounted at $1.
# A container sees its own group at the top.
heed_memory_limit() {
  while :; do
    if [ -r "$1$2/$3" ] && read -r ring_daemon_line <"$1$2/$3" && [ "$ring_daemon_line" -lt $((memory_mib << 20)) ] 2>/dev/null; then
      memory_mib=$((ring_daemon_line >> 20))
    fi
    [ "$2" != "${2%/*}" ] || return 0
    set -- "$1" "${2%/*}" "$3"
  done
}

# Sets heap_mib: a quarter of the memory of the host or container, from 128 to 512. /proc and /sys are in the folder $1.
size_heap() {
  memory_mib=0
  if [ -r "$1/proc/meminfo" ] && read -r _ ring_daemon_line _ <"$1/proc/meminfo"; then
    memory_mib=$((ring_daemon_line >> 10))
  fi
  [ ! -r "$1/proc/self/cgroup" ] || while IFS=: read -r _ ring_daemon_line ring_daemon_group; do
    case $ring_daemon_line in
      "") heed_memory_limit "$1/sys/fs/cgroup" "$ring_daemon_group" memory.max ;;
      *memory*) heed_memory_limit "$1/sys/fs/cgroup/memory" "$ring_daemon_group" memory.limit_in_bytes ;;
    esac
  done <"$1/proc/self/cgroup"
  heap_mib=$((memory_mib < 512 ? 128 : memory_mib > 2048 ? 512 : memory_mib / 4))
}

# Adds the daemon's options to flags.
add_daemon_flags() {
  # Java would keep a third of the heap for new objects. In a small heap, full tables then cause one full collection after the other.
  case "$ring_daemon_options ${_JAVA_OPTIONS:-}" in
    *-Xmx1[0-9][0-9][mM]*) flags="$flags -XX:MaxNewSize=16m" ;;
    *-Xmx* | *-XX:MaxHeapSize=*) ;;
    *)
      size_heap ""
      flags="$flags -Xmx${heap_mib}m -XX:MaxNewSize=$((heap_mib / 8))m -Dring-daemon.heap-for-limits=$((128 << 20))"
      ;;
  esac
  case ${RING_DAEMON_PROFILE:-default} in
    default)
      set_compiling
      # What a start leaves fits into this heap, so the young generation stays small until load causes a full collection.
      # Trimming gives back the native memory of the start.
      flags="$flags $compiling -Xms24m -XX:NewSize=4m -XX:TrimNativeHeapInterval=60000"
      ;;
    quick) # for locks, the optimizing compiler pays only after minutes of full load
      flags="$flags -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=0.2 -XX:C1MaxInlineSize=60 -XX:C1InlineStackLimit=10"
      flags="$flags -XX:+UseTransparentHugePages ${heap_mib:+-Xms64m}" # a heap that the user has sized may be smaller
      ;;
    small) flags="$flags -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=4 -Xms12m -Xmn2m -XX:MinHeapFreeRatio=10 -XX:MaxHeapFreeRatio=30" ;;
    *)
      say "Invalid RING_DAEMON_PROFILE \"$RING_DAEMON_PROFILE\": use default, quick or small."
      exit 2
      ;;
  esac
  # Netty would load Java's flight recorder, and take stack traces to find leaks. The tests look for those.
  flags="$flags $resting -Dio.netty.jfr.enabled=false -Dio.netty.leakDetection.level=disabled"
}

# Becomes the daemon or command: same process id.
start() {
  # Warnings of the JVM itself would go to standard output. An archive that doesn't fit the user's options only slows the start down.
  # Without memory a daemon can't be relied on: it exits with code 3, and a supervisor restarts it.
  flags="-Xlog:disable -Xlog:all=error,cds*=off,aot*=off:stderr -Xms16m -Xmx128m -XX:+ExitOnOutOfMemoryError -XX:-UsePerfData $native_access"
  ring_daemon_options=${JAVA_OPTS:-} suffix=-commands.jsa
  case ${1:-} in
    run | attach)
      add_daemon_flags
      suffix=.jsa
      ;;
    config | init | migrate | snapshot) flags="$flags -XX:TieredStopAtLevel=1" suffix=.jsa ;; # they use the daemon's classes
    job | lead | register)
      prepare_for_command
      flags="$flags $briefly $resting -Xms2m -Xmn1m"
      ;;
    work) # it starts and stops many commands, so compiling pays
      prepare_for_command
      flags="$flags -XX:TieredStopAtLevel=1 $resting -Xms8m -Xmn4m"
      ;;
    pool) flags="$flags -XX:TieredStopAtLevel=1" ;; # a list is often long, so compiling pays
    *) flags="$flags $briefly" ;;
  esac
  case ${1:-} in
    leader | owners | status | rings | members) class_path=$command_path ;;
  esac
  case "$ring_daemon_options ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}" in
    *-XX:+Use*GC*) ;;
    *) flags="$flags -XX:+UseSerialGC" ;;
  esac
  archive=${archive:+$archive$suffix}
  if [ -s "$archive" ]; then
    flags="$flags $mapping"
  else
    archive=
  fi
  # shellcheck disable=SC2086 # the flags are to be split
  exec "$java" $flags ${archive:+"-XX:SharedArchiveFile=$archive"} $ring_daemon_options \
    -Dring-daemon.etcd.jars="$etcd_path" -cp "$class_path" io.ringdaemon.daemon.cli.Main "$@"
}
