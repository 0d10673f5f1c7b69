package io.ringdaemon.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.text.MessageFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class AuditLogTest {
  private final List<Runnable> afterAMinute = new ArrayList<>();
  private final List<String> lines = new ArrayList<>();
  private final AuditLog audit = new AuditLog(afterAMinute::add);
  private final Thread testThread = Thread.currentThread();
  private final Handler listener =
      new Handler() {
        @Override
        public void publish(LogRecord line) {
          // Routers of earlier tests log a minute later, on another thread.
          if (Thread.currentThread().equals(testThread)) {
            lines.add(MessageFormat.format(line.getMessage(), line.getParameters()));
          }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  @BeforeEach
  void listen() {
    Logger.getLogger(AuditLog.NAME).addHandler(listener);
  }

  @AfterEach
  void stop() {
    Logger.getLogger(AuditLog.NAME).removeHandler(listener);
  }

  private void write(String address, int status, int times) {
    Request request = PlainHttp.request("POST", "/leave", Map.of(), "", address);
    for (int i = 0; i < times; i++) {
      audit.write(request, status, "refused");
    }
  }

  @Test
  void aListIsLoggedWithoutItsDataAndARefusedOneNotAtAll() {
    Map.of(200, "data", 400, "password")
        .forEach((status, field) -> {
          String body = "{\"items\": [{\"name\": \"door\", \"%s\": \"tulip\"}]}".formatted(field);
          Request put = PlainHttp.request("PUT", "/api/v1/pools/p", Map.of(), "", "::1");
          audit.write(put.withBody(Body.Bytes.of(body)), status, "");
        });
    assertThat(lines).hasSize(2).noneMatch(line -> line.contains("tulip"));
    assertThat(lines).filteredOn(line -> line.contains("door")).hasSize(1);
  }

  @Test
  void failedRequestsOfOneAddressAreFolded() {
    write("10.0.0.7", 401, 500);
    write("10.0.0.8", 401, 1);
    write("10.0.0.7", 200, 1);
    assertThat(lines).hasSize(12);

    afterAMinute.forEach(Runnable::run);
    assertThat(lines)
        .hasSize(13)
        .last()
        .isEqualTo("from=10.0.0.7 result=\"490 more failed requests within a minute\"");
    write("10.0.0.7", 401, 1);
    assertThat(lines).hasSize(14);
  }

  @Test
  @Tag("slow")
  void manyAddressesAreCountedTogether() {
    for (int i = 0; i < 2000; i++) {
      write("10.0." + i / 250 + "." + i % 250, 401, 1);
    }
    assertThat(lines).hasSize(1010);
  }
}
