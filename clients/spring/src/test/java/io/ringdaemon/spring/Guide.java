package io.ringdaemon.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;

/** The code of docs/spring-boot.md and docs/schedules.md. */
final class Guide {
  private static final Pattern TYPE = Pattern.compile("\n(?:public )?(?:class|record) (\\w+)");

  private Guide() {}

  static List<String> blocks(String language) throws IOException {
    return blocks("spring-boot.md", language);
  }

  static List<String> blocks(String page, String language) throws IOException {
    return Pattern.compile("\n```" + language + "\n(.*?\n)```", Pattern.DOTALL)
        .matcher(Files.readString(Path.of(System.getProperty("project.root"), "docs", page)))
        .results()
        .map(block -> block.group(1))
        .toList();
  }

  /** Creates the folder {@code classes}, with these classes and the guide's properties. */
  static void compile(Path classes, String classPath, List<String> sources) throws IOException {
    Files.createDirectory(classes);
    Files.writeString(classes.resolve("application.properties"), blocks("properties").get(0));
    List<String> arguments =
        new ArrayList<>(
            List.of("-parameters", "--release=17", "-cp", classPath, "-d", classes.toString()));
    for (String source : sources) {
      Matcher type = TYPE.matcher(source);
      assertThat(type.find()).as(source).isTrue();
      arguments.add(Files.writeString(classes.resolve(type.group(1) + ".java"), source).toString());
    }
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, arguments.toArray(String[]::new)))
        .isZero();
  }
}
