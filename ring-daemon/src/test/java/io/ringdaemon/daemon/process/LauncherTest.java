package io.ringdaemon.daemon.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** launcher.sh with another program in place of Java, which prints its environment. */
class LauncherTest {
  private static final String SOURCE = "ring_daemon_lib=src/package; . src/package/launcher.sh; ";
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @TempDir Path home;

  @BeforeEach
  void makeJava() throws IOException {
    Path java = Files.createDirectory(home.resolve("bin")).resolve("java");
    Files.writeString(
        java, "#!/bin/sh\necho \"$(locale charmap), was ${RING_DAEMON_LC_ALL-kept}\"");
    assertThat(java.toFile().setExecutable(true)).isTrue();
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"25\"\n");
  }

  private BoundedRun.Ended start(String locale, String folder) {
    String script = SOURCE + "find_java ''; set_class_path '' \"$0\"; archive=; start";
    return BoundedRun.run(
        List.of("env", "LC_ALL=" + locale, "sh", "-euc", script, folder),
        Map.of("JAVA_HOME", home.toString()),
        LIMIT);
  }

  @ParameterizedTest
  @CsvSource({"POSIX, was POSIX", "xx_XX.UTF-8, was xx_XX.UTF-8", "C.UTF-8, was kept"})
  void javaReadsArgumentsAndFileNamesAsUtf8(String locale, String original) {
    assertThat(start(locale, "lib").output()).isEqualTo("UTF-8, " + original);
  }

  @ParameterizedTest
  @CsvSource({"POSIX, POSIX", "'', none"})
  void commandsHaveTheLocaleOfTheUser(String original, String expected) {
    BoundedRun.Ended command =
        BoundedRun.run(
            List.of("sh", "-c", "echo ${LC_ALL-none}${RING_DAEMON_LC_ALL-}"),
            Map.of("LC_ALL", "C.UTF-8", "RING_DAEMON_LC_ALL", original),
            LIMIT);

    assertThat(command.output()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"de, de", "'', none"})
  void javaGetsEnglishMessagesAndCommandsThoseOfTheUser(String original, String expected) {
    BoundedRun.Ended launched =
        BoundedRun.run(
            List.of("sh", "-euc", SOURCE + "echo $LANGUAGE, was $RING_DAEMON_LANGUAGE."),
            Map.of("LANGUAGE", original),
            LIMIT);
    BoundedRun.Ended command =
        BoundedRun.run(
            List.of("sh", "-c", "echo ${LANGUAGE-none}${RING_DAEMON_LANGUAGE-}"),
            Map.of("LANGUAGE", "C", "RING_DAEMON_LANGUAGE", original),
            LIMIT);

    assertThat(launched.output()).isEqualTo("C, was " + original + ".");
    assertThat(command.output()).isEqualTo(expected);
  }

  /** Each Java is in a folder that is named after its version. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          JAVA_HOME=$0/25.0.3                                | 25.0.3
          JAVA_HOME=$0/26-ea PATH=$0/25.0.3/bin              | 26-ea
          JAVA_HOME=$0/24.0.2 PATH=$0/25.0.3/bin             | 25.0.3
          PATH=$0/1.8.0_402/bin:$0/17/bin:$0/25.0.3/bin      | 25.0.3
          link 25.0.3                                        | 25.0.3
          link 17; jvms=$0                                   | 25.0.3
          script 26-ea; jvms=$0                              | 26-ea
          script 17; jvms=$0                                 | 25.0.3
          own=$0/25.0.3 JAVA_HOME=$0/26-ea                   | 25.0.3
          own=$0/25.0.3 RING_DAEMON_JAVA_HOME=$0/26-ea       | 26-ea
          own=$0/25.0.3 RING_DAEMON_JAVA_HOME=$0/17          | 17 isn't the folder of Java 25 or newer. Correct the variable, or unset it.
          JAVA_HOME=$0/17; link 24.0.2                       | Install one, or use a package of ring-daemon that has its own.
          """)
  void theFirstJavaThatIsNewEnoughIsTaken(String host, String outcome) {
    String script =
        """
        for version in 1.8.0_402 17 24.0.2 25.0.3 26-ea; do
          mkdir -p $version/bin
          cp bin/java $version/bin
          printf 'IMPLEMENTOR="A B"\\nJAVA_VERSION="%%s"\\nJAVA_VERSION_DATE="2026"\\n' $version >$version/release
        done
        mkdir -p usr/bin
        ln -s "$(command -v readlink)" "$(command -v sed)" "$(command -v ln)" "$(command -v chmod)" usr/bin
        link() { ln -s "$0/$1/bin/java" usr/bin; }
        script() {
          printf '#!/bin/sh\\necho "    java.home = %%s" >&2' "$0/$1" >usr/bin/java
          chmod +x usr/bin/java
        }
        PATH=$0/usr/bin JAVA_HOME= own= jvms=$0/none
        %s
        find_java "$own" "$jvms"
        echo "$java_home"
        """;

    assertThat(run(script.formatted(host), Map.of()).output()).endsWith(outcome);
  }

  /** Runs {@code script} with the launcher's functions, and echo in place of Java. */
  private BoundedRun.Ended run(String script, Map<String, String> variables) {
    String before = SOURCE + "cd \"$0\"; java=echo; set_class_path '' .; ";
    return BoundedRun.run(
        List.of("sh", "-euc", before + script, home.toString()), variables, LIMIT);
  }

  @ParameterizedTest
  @CsvSource({
    "run, a.jsa, ./ring-core.jar:./netty.jar",
    "migrate, a.jsa, ./ring-core.jar:./netty.jar",
    "job, a-commands.jsa, ./ring-core.jar:./netty.jar",
    "forget, a-commands.jsa, ./ring-core.jar:./netty.jar",
    "leader, a-commands.jsa, ./ring-core.jar"
  })
  void eachCommandGetsItsArchiveAndJars(String command, String archive, String jars)
      throws IOException {
    for (String file :
        List.of("a.jsa", "a-commands.jsa", "grpc-api.jar", "netty.jar", "ring-core.jar")) {
      Files.writeString(home.resolve(file), "any");
    }
    run("archive=a ring_daemon_signals=; start " + command + " >flags", Map.of("JAVA_OPTS", ""));

    assertThat(home.resolve("flags"))
        .content()
        .contains("File=" + archive + " ", "UseSerialGC")
        .contains("etcd.jars=./grpc-api.jar -cp " + jars + " ");
  }

  @ParameterizedTest
  @CsvSource({"run, '', 1", "attach, '', 1", "version, '', 0", "run, yes, 0", "version, no, 1"})
  void aDaemonDoesNotWaitForTheArchive(String command, String choice, String code) {
    assertThat(
            run(
                    "waits_for_archive " + command + " && echo 0 || echo 1",
                    Map.of("RING_DAEMON_ARCHIVE", choice))
                .output())
        .isEqualTo(code);
  }

  @ParameterizedTest
  @ValueSource(strings = {"java_build=later", "mv jdk later; take_java \"$0/later\""})
  void anUpdateOfJavaReplacesItsArchive(String update) {
    String script =
        """
        mkdir jdk
        mv bin release jdk
        take_java "$0/jdk"
        make_archive "$0"
        %s
        make_archive "$0"
        find_archive "$0" && echo *.made
        """;

    assertThat(run(script.formatted(update), Map.of()).output()).isEqualTo("classes-1.made");
  }

  @Test
  void aCollectorOfTheUserIsTheOnlyOne() {
    run("archive=; start leader >flags", Map.of("JAVA_TOOL_OPTIONS", "-XX:+UseG1GC"));

    assertThat(home.resolve("flags")).content().contains("Main leader").doesNotContain("GC");
  }

  @ParameterizedTest
  @CsvSource({
    "'', 0, Tier4",
    "small, 0, TieredStopAtLevel=1",
    "quick, 0, TieredStopAtLevel=1",
    "tiny, 2, quick or small"
  })
  void aProfileChoosesTheCompiler(String profile, int code, String printed) {
    BoundedRun.Ended outcome =
        run(
            "archive=; (start run) >flags; grep -o -e Tier4 -e 'TieredStop[^ ]*' flags",
            Map.of("RING_DAEMON_PROFILE", profile, "JAVA_OPTS", ""));

    assertThat(outcome.code()).isEqualTo(code);
    assertThat(outcome.output()).contains(printed);
  }

  @ParameterizedTest
  @CsvSource({
    "true, fits",
    "ln -s . link; take_java link, fits",
    "mkdir lib; touch lib/modules release, fits",
    "mkdir moved; mv bin release classes-* moved; take_java moved; folder=moved, fits",
    "touch -t 202101010000 a.jar, none",
    "echo 'JAVA_RUNTIME_VERSION=\"25+2\"' >>release; touch -t 200001010000 release; take_java ., none",
    "mkdir other; cp -R bin release other; take_java other, none"
  })
  void anArchiveIsOnlyForItsBuildOfJavaAndItsJars(String change, String found) {
    String script =
        """
        take_java "$0"
        folder=$0
        make_archive "$0"
        touch -t 201901010000 a.jar
        touch -t 202001010000 classes-*
        %s
        if find_archive "$folder" a.jar; then echo fits; else echo "none$archive"; fi
        """;

    assertThat(run(script.formatted(change), Map.of()).output()).isEqualTo(found);
  }

  @Test
  void aFolderWithAColonIsRefused() {
    BoundedRun.Ended refused = start("C.UTF-8", "/opt/a:b/lib");

    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.output()).contains("/opt/a:b/lib: Java can't load programs from a folder");
  }

  @ParameterizedTest
  @CsvSource({
    "256, 0::/, memory.max, max, 128",
    "1024, 0::/, memory.max, max, 256",
    "65536, 0::/, memory.max, max, 512",
    "65536, 0::/, memory.max, 335544320, 128",
    "65536, 0::/slice/unit, slice/memory.max, 1073741824, 256",
    "65536, 4:memory:/docker/a, memory/memory.limit_in_bytes, 1073741824, 256",
    "1024, 4:memory:/, memory/memory.limit_in_bytes, 9223372036854771712, 256"
  })
  void theHeapIsAQuarterOfTheHostOrContainer(
      int hostMebibytes, String group, String limitFile, String limit, String heap)
      throws IOException {
    for (var file :
        Map.of(
                "proc/meminfo",
                "MemTotal:  " + hostMebibytes * 1024 + " kB",
                "proc/self/cgroup",
                group,
                "sys/fs/cgroup/" + limitFile,
                limit)
            .entrySet()) {
      Files.createDirectories(home.resolve(file.getKey()).getParent());
      Files.writeString(home.resolve(file.getKey()), file.getValue() + "\n");
    }

    assertThat(run("size_heap .; echo $heap_mib", Map.of()).output()).isEqualTo(heap);
  }

  @ParameterizedTest
  @CsvSource({"'', true", "-Xmx128m, false", "-Xmx1g, false"})
  void limitsFollowOnlyAHeapThatTheUserHasSet(String options, boolean areFixed) throws IOException {
    run("archive=; start run >flags", Map.of("JAVA_OPTS", options));

    assertThat(Files.readString(home.resolve("flags")).contains("heap-for-limits=134217728 "))
        .isEqualTo(areFixed);
  }
}
