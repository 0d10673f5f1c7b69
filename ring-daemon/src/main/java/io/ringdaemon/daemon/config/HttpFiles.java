package io.ringdaemon.daemon.config;

import io.ringdaemon.gossip.mesh.security.Tls;
import io.ringdaemon.gossip.mesh.security.TlsCredentials;
import io.ringdaemon.gossip.mesh.security.WatchedFiles;
import io.ringdaemon.web.http.Accounts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The files that secure HTTP; names them, holds no secret. */
public record HttpFiles(Optional<Tls> tls, Optional<Path> accounts)
    implements WatchedFiles.Source<HttpFiles.Loaded> {
  /** What was in them. */
  public record Loaded(Optional<TlsCredentials> tls, Accounts accounts) {}

  static HttpFiles of(ServerConfig server) {
    List<Path> authorities =
        Arrays.stream(server.tlsClientCaPath().split(","))
            .map(String::strip)
            .filter(path -> !path.isEmpty())
            .map(Path::of)
            .toList();
    Tls tls =
        new Tls(
            Path.of(server.tlsCertPath()),
            Path.of(server.tlsKeyPath()),
            authorities,
            "",
            false,
            authorities.isEmpty() ? Tls.ClientAuth.NONE : Tls.ClientAuth.WANT);
    return new HttpFiles(
        server.tls() ? Optional.of(tls) : Optional.empty(),
        server.authFile().isEmpty() ? Optional.empty() : Optional.of(Path.of(server.authFile())));
  }

  @Override
  public List<Path> files() {
    List<Path> all = new ArrayList<>();
    tls.ifPresent(some -> all.addAll(some.files()));
    accounts.ifPresent(all::add);
    return all;
  }

  /**
   * Reads them. Blocks.
   *
   * @throws IllegalArgumentException which file can't be used, where in it, and why
   */
  @Override
  public Loaded load() {
    return new Loaded(tls.map(Tls::load), readAccounts());
  }

  public Accounts readAccounts() {
    if (accounts.isPresent()) {
      return Accounts.parse(accounts.get().toString(), Secret.read(accounts.get()));
    }
    boolean proven = tls.isPresent() && !tls.get().authorities().isEmpty();
    return proven ? Accounts.anyCertificate() : Accounts.NOT_NEEDED;
  }
}
