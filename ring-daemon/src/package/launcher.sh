# Starts Java with ring-daemon's options. Sourced by bin/ring-daemon of the packages and by scripts/ring-daemon.
# JAVA_HOME chooses the JVM; JAVA_OPTS is added to its options and overrides them, except for "job" and "lead".

# For save_caller_state. This comes first, because dash unblocks all signals when it runs a command.
case ${1:-} in
  job | lead) ring_daemon_signals=$(sed -n 's/^Sig\(Blk\|Ign\):\t//p' /proc/self/status 2>/dev/null) || ring_daemon_signals= ;;
esac

say() {
  echo "ring-daemon: $*" >&2
}

# Java reads arguments and file names in the character set of the locale. Cron, containers and ssh often leave only ASCII, and "müller"
# becomes "m??ller". So Java gets another LC_ALL then. ProcessGroup gives the commands that ring-daemon starts the old one.
case $(locale charmap 2>/dev/null) in
  "" | ANSI_X3.4-1968 | US-ASCII)
    export RING_DAEMON_LC_ALL="${LC_ALL:-}"
    LC_ALL=$(locale -a 2>/dev/null | grep -i -m 1 'utf-\{0,1\}8$' 2>/dev/null) || LC_ALL=C.UTF-8
    export LC_ALL
    ;;
esac

# Sets java: that of the runtime in $1, else of JAVA_HOME, else the first in PATH, else the system's. Those before 17 are skipped:
# they may be meant for the command of "job".
find_java() {
  for java in "${1:+$1/bin/java}" "${JAVA_HOME:+$JAVA_HOME/bin/java}" "$(command -v java)" /usr/bin/java; do
    [ -x "$java" ] || continue
    grep -qs -e '^JAVA_VERSION="1[.0-6]' -e '^JAVA_VERSION="9' "${java%/bin/java}/release" || return 0
  done
  say "no Java found: install JDK 17 or newer, or set JAVA_HOME"
  exit 1
}

# Sets class_path: $1 and all jars of folder $2. The JDK opens a jar when a class is in none before it, so etcd's come last.
set_class_path() {
  case $1$2 in
    *:*)
      say "$2: Java can't load programs from a folder with a colon in its path: move ring-daemon to another one"
      exit 1
      ;;
  esac
  class_path=$1
  last=
  for jar in "$2"/*.jar; do
    case ${jar##*/} in
      failsafe-* | failureaccess-* | grpc-* | guava-* | javax.* | jetcd-* | listenablefuture-* | perfmark-* | proto-google-* | vertx-*) last=$last:$jar ;;
      *) class_path=$class_path:$jar ;;
    esac
  done
  class_path=${class_path#:}$last
}

# Sets archive: the file in folder $1 for the classes that this JVM has parsed, which saves up to half of a start.
# The JVM ignores one that was made by another JVM or in another folder.
set_archive() {
  sum=$({ readlink -f "$java" && echo "$1"; } | cksum)
  archive=$1/classes-${sum%% *}.jsa
}

# Options to use the archive. At the address that it was made for, its pages are shared by all processes and needn't be changed
# first, which saves 20 MB in each.
mapping="-XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0"

# Whether the archive is older than the JVM or than a jar, or missing.
archive_is_old() {
  [ ! -e "$archive" ] || [ -n "$(find "$(dirname "$(readlink -f "$java")")/../lib/modules" "$@" -newer "$archive" 2>/dev/null | head -n 1)" ]
}

# Leaves an empty file if the archive can't be made, so that it is tried only once. $1: a folder that may be created and removed.
# It takes two steps, because an archive that the JVM writes at its exit lacks picocli, which is compiled for Java 5.
# A lambda that names one of picocli's classes would keep that class out, too.
# Classes that the JVM generates for method handles (SPECIES) stay out: Java 17 crashes when it shows an archived one to an agent.
make_archive() {
  mkdir -p "$1"
  {
    "$java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx128m -XX:DumpLoadedClassList="$1/all" -cp "$class_path" \
      io.ringdaemon.daemon.cli.Warmup "$1" &&
      grep -v -e '^@.*picocli' -e SPECIES_RESOLVE "$1/all" >"$1/classes" &&
      "$java" -XX:+UseSerialGC -Xmx256m -Xshare:dump -XX:SharedClassListFile="$1/classes" -XX:SharedArchiveFile="$archive.new" -cp "$class_path"
  } >/dev/null 2>&1 </dev/null || rm -f "$archive.new"
  rm -rf "$1"
  [ -e "$archive.new" ] || : >"$archive.new"
  touch "$archive.new"
  mv -f "$archive.new" "$archive"
}

# The optimizing compiler is for code that runs thousands of times a second. By default it would also compile, for an hour, what an
# idle daemon does a few times a second: half of all its work.
compiling="-XX:Tier4InvocationThreshold=50000 -XX:Tier4MinInvocationThreshold=20000 -XX:Tier4CompileThreshold=100000"
compiling="$compiling -XX:Tier4BackEdgeThreshold=500000"
# All other code would run much more slowly, to collect a profile for that compiler. The interpreter collects it instead. Calls are
# still counted: otherwise they seem rare and aren't inlined, which halves the samples that the proxy forwards.
compiling="$compiling -XX:+UnlockDiagnosticVMOptions -XX:Tier0ProfilingStartPercentage=33"
compiling="$compiling -XX:-C1ProfileBranches -XX:-C1ProfileVirtualCalls -XX:-C1ProfileCheckcasts"

save_variable() {
  ring_daemon_saved=$((ring_daemon_saved + 1))
  export "RING_DAEMON_ENV_$ring_daemon_saved=$1"
}

# Shells drop and change variables, and Java changes how signals are handled. This saves both as they were when this script started,
# for CallerState. Fails without /proc or the GNU tools.
save_caller_state() {
  { [ -r "/proc/$$/environ" ] && env -S 'sh -c :' && sed -z '' /dev/null; } 2>/dev/null || return 1
  ring_daemon_saved=0
  eval "$(LC_ALL=C sed -z "s/'/'\\\\''/g; s/.*/save_variable '&';/" "/proc/$$/environ" | tr -d '\0')"
  if env --default-signal sh -c : 2>/dev/null; then
    export RING_DAEMON_SIGNALS="$ring_daemon_signals"
  fi
}

# For "job" and "lead", whose environment belongs to their command. Sets ring_daemon_options: RING_DAEMON_JAVA_OPTS, and those of the
# command's Java options that say how to reach the daemon and where to write.
prepare_for_command() {
  # Java would raise the limit of open files, and answer SIGQUIT in the command's output.
  ring_daemon_options="-XX:-MaxFDLimit -XX:+DisplayVMOutputToStderr"
  for ring_daemon_option in ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${JAVA_OPTS:-} ${_JAVA_OPTIONS:-}; do
    case $ring_daemon_option in
      -Djavax.net.ssl.* | -Djava.net.prefer* | -Djava.io.tmpdir=*) ring_daemon_options="$ring_daemon_options $ring_daemon_option" ;;
    esac
  done
  ring_daemon_options="$ring_daemon_options ${RING_DAEMON_JAVA_OPTS:-}"
  if save_caller_state; then
    unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
  fi
}

# Becomes the daemon or command: same process id.
start() {
  # Warnings of the JVM itself would go to standard output, among them that the archive doesn't fit.
  # Without memory a daemon can't be relied on: it exits with code 3, and a supervisor restarts it.
  flags="-Xlog:disable -Xlog:all=error:stderr -Xms16m -Xmx128m -XX:+ExitOnOutOfMemoryError -XX:-UsePerfData"
  case ${1:-} in
    job | lead) prepare_for_command ;;
    *) ring_daemon_options=${JAVA_OPTS:-} ;;
  esac
  case $ring_daemon_options in
    *-XX:+Use*GC*) ;;
    *) flags="$flags -XX:+UseSerialGC" ;;
  esac
  case ${1:-} in
    run | attach)
      flags="$flags $compiling"
      # The virtual machine looks for unused locks every 10 s, not four times a second, and doesn't stop all threads every second
      # to tidy up (newer ones don't either).
      flags="$flags -XX:AsyncDeflationInterval=10000 -XX:GuaranteedSafepointInterval=0"
      ;;
    *) flags="$flags -XX:TieredStopAtLevel=1" ;; # a command ends before optimizing pays
  esac
  if [ -s "$archive" ]; then
    flags="$flags $mapping"
  else
    archive=
  fi
  # shellcheck disable=SC2086 # the flags are to be split
  exec "$java" $flags ${archive:+"-XX:SharedArchiveFile=$archive"} $ring_daemon_options \
    -cp "$class_path" io.ringdaemon.daemon.cli.Main "$@"
}
