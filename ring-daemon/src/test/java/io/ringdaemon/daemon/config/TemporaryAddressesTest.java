package io.ringdaemon.daemon.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TemporaryAddressesTest {
  @Test
  void areThoseWithTheirFlag(@TempDir Path dir) throws IOException {
    Path table = dir.resolve("if_inet6");
    assertThat(TemporaryAddresses.read(table)).isEmpty();

    Files.writeString(
        table,
        """
        fd000009000000000000000000000004 02 40 00 80     eth0
        fd000009000000000000000000000077 02 40 00 01     eth0
        fd000009000000000000000000000078 02 40 00 21     eth0
        """);

    assertThat(TemporaryAddresses.read(table))
        .containsOnly(InetAddress.getByName("fd00:9::77"), InetAddress.getByName("fd00:9::78"));
  }
}
