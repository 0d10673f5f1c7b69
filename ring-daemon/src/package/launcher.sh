# Starts Java with ring-daemon's options. Sourced by bin/ring-daemon of the packages and by scripts/ring-daemon.
# JAVA_HOME chooses the JVM; JAVA_OPTS is added to its options and overrides them, except for "job", "lead", "register" and "work".
# A command takes little longer than Java's own start, so the usual way through this file starts hardly any process.

# For save_caller_state. This comes first, because dash unblocks all signals when it runs a command.
case ${1:-} in
  job | lead | register | work) ring_daemon_signals=$(sed -n 's/^Sig\(Blk\|Ign\):\t//p' /proc/self/status 2>/dev/null) || ring_daemon_signals= ;;
esac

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

# Whether the Java in folder $1 is older than 17.
is_too_old() {
  [ -r "$1/release" ] || return 1
  while read -r ring_daemon_line; do
    case $ring_daemon_line in
      'JAVA_VERSION="1'[.0-6]* | 'JAVA_VERSION="9'*) return 0 ;;
      JAVA_VERSION=*) break ;;
    esac
  done <"$1/release"
  return 1
}

# Sets java: that of the runtime in $1, else of JAVA_HOME, else the first in PATH, else the system's. Those before 17 are skipped:
# they may be meant for the command of "job".
find_java() {
  for java in "${1:+$1/bin/java}" "${JAVA_HOME:+$JAVA_HOME/bin/java}" "$(command -v java)" /usr/bin/java; do
    [ ! -x "$java" ] || is_too_old "${java%/bin/java}" || return 0
  done
  say "no Java found: install JDK 17 or newer, or set JAVA_HOME"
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

# An archive has classes that the JVM has parsed, which saves up to half of a start. It fits only the JVM and the folder that it was
# made with, which the file NAME.made names. NAME.jsa is the daemon's archive, and NAME-commands.jsa that of commands.
# Sets archive: that NAME in folder $1, or nothing. Fails if there is none, or if the JVM or one of the jars $2... is newer.
find_archive() {
  archive=
  for made in "$1"/classes-*.made; do
    [ -r "$made" ] && { read -r made_by && read -r made_in; } <"$made" || continue
    [ "$made_by" -ef "$java" ] && [ "$made_in" = "$1" ] || continue
    archive=${made%.made}
    shift
    for jar in "${made_by%/bin/java}/lib/modules" "$@"; do
      [ ! "$jar" -nt "$made" ] || return 1
    done
    return 0
  done
  return 1
}

# Options to use the archive. At the address that it was made for, its pages are shared by all processes and needn't be changed
# first, which saves 20 MB in each.
mapping="-XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0"

# Makes the archives in folder $1, and sets archive. One that can't be made is left out, and isn't tried again.
# It takes two steps, because an archive that the JVM writes at its exit lacks picocli, which is compiled for Java 5.
make_archive() {
  made_by=$(readlink -f "$java")
  sum=$(printf '%s\n' "$made_by" "$1" | cksum)
  archive=$1/classes-${sum%% *}
  made_in=$1 lists=$1/warmup
  set -- -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx128m -cp "$class_path"
  mkdir -p "$lists"
  {
    "$java" "$@" -XX:DumpLoadedClassList="$lists/daemon" io.ringdaemon.daemon.cli.Warmup "$lists" \
      "$java" "$@" -XX:DumpLoadedClassList="$lists/commands" io.ringdaemon.daemon.cli.CommandWarmup || true
    dump_archive "$archive.jsa" "$lists/daemon" -XX:+UseSerialGC -Xmx256m -cp "$class_path"
    dump_archive "$archive-commands.jsa" "$lists/commands" -XX:+UseG1GC -Xmx128m -cp "$command_path"
  } >/dev/null 2>&1 </dev/null
  rm -rf "$lists"
  printf '%s\n' "$made_by" "$made_in" >"$archive.made"
}

# Writes the archive $1 of the classes in list $2, with Java's options $3...
# A lambda that names one of picocli's classes would keep that class out.
# Classes that the JVM generates for method handles (SPECIES) stay out: Java 17 crashes when it shows an archived one to an agent.
dump_archive() {
  dumped=$1 listed=$2
  shift 2
  grep -v -e '^@.*picocli' -e SPECIES_RESOLVE "$listed" >"$listed.kept" &&
    "$java" "$@" -Xshare:dump -XX:SharedClassListFile="$listed.kept" -XX:SharedArchiveFile="$dumped.new" &&
    mv -f "$dumped.new" "$dumped" || rm -f "$dumped.new" "$dumped"
}

# The optimizing compiler is for code that runs thousands of times a second. By default it would also compile, for an hour, what an
# idle daemon does a few times a second: half of all its work.
compiling="-XX:Tier4InvocationThreshold=50000 -XX:Tier4MinInvocationThreshold=20000 -XX:Tier4CompileThreshold=100000"
compiling="$compiling -XX:Tier4BackEdgeThreshold=500000"
# All other code would run much more slowly, to collect a profile for that compiler. The interpreter collects it instead. Calls are
# still counted: otherwise they seem rare and aren't inlined, which halves the samples that the proxy forwards.
compiling="$compiling -XX:+UnlockDiagnosticVMOptions -XX:Tier0ProfilingStartPercentage=33"
compiling="$compiling -XX:-C1ProfileBranches -XX:-C1ProfileVirtualCalls -XX:-C1ProfileCheckcasts"

# A command ends before compiling pays, unless it has TLS or a long response.
briefly="-XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=10"

# The virtual machine looks for unused locks every 10 s, not four times a second, and doesn't stop all threads every second to tidy
# up (newer ones don't either).
resting="-XX:+UnlockDiagnosticVMOptions -XX:AsyncDeflationInterval=10000 -XX:GuaranteedSafepointInterval=0"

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

# For "job", "lead", "register" and "work", whose environment belongs to their command. Sets ring_daemon_options: RING_DAEMON_JAVA_OPTS, and those of the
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

# Adds the daemon's options to flags.
add_daemon_flags() {
  case ${RING_DAEMON_PROFILE:-default} in
    default) flags="$flags $compiling" ;;
    small) flags="$flags -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=4 -Xms12m -Xmn2m -XX:MinHeapFreeRatio=10 -XX:MaxHeapFreeRatio=30" ;;
    *)
      say "Invalid RING_DAEMON_PROFILE \"$RING_DAEMON_PROFILE\": use default or small."
      exit 2
      ;;
  esac
  flags="$flags $resting"
}

# Becomes the daemon or command: same process id.
start() {
  # Warnings of the JVM itself would go to standard output, among them that the archive doesn't fit.
  # Without memory a daemon can't be relied on: it exits with code 3, and a supervisor restarts it.
  flags="-Xlog:disable -Xlog:all=error:stderr -Xms16m -Xmx128m -XX:+ExitOnOutOfMemoryError -XX:-UsePerfData"
  ring_daemon_options=${JAVA_OPTS:-} collector=-XX:+UseSerialGC suffix=-commands.jsa
  case ${1:-} in
    run | attach)
      add_daemon_flags
      suffix=.jsa
      ;;
    config | init | migrate) flags="$flags -XX:TieredStopAtLevel=1" suffix=.jsa ;; # they use the daemon's classes
    job | lead | register | work)
      prepare_for_command
      flags="$flags $briefly $resting -Xms2m -Xmn1m"
      ;;
    *) flags="$flags $briefly" collector=-XX:+UseG1GC ;; # only with G1 does Java 17 take objects from the archive, too
  esac
  case ${1:-} in
    leader | owners | status | rings | members) class_path=$command_path ;;
  esac
  case "$ring_daemon_options ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}" in
    *-XX:+Use*GC*) ;;
    *) flags="$flags $collector" ;;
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
