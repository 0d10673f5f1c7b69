package io.ringdaemon.store.etcd.client;

import io.netty.handler.ssl.SslContext;
import io.ringdaemon.daemon.local.TaskFailures;
import io.ringdaemon.store.etcd.EtcdConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The members behind the configured endpoints: one for each IP address. A name is its own only
 * member until it has had an address. While it has none, its last addresses stay in use.
 *
 * <p><b>Threading:</b> confined to the thread of {@link EtcdMembers}, unless a method says
 * otherwise. <b>Bounds:</b> each name has one lookup at a time, on a thread of its own.
 */
final class EtcdEndpoints {
  private static final Duration LOOKUP_PAUSE = Duration.ofSeconds(1);

  private final EtcdConfig config;
  private final Executor thread;
  private final Consumer<List<EtcdMember>> onLookup;
  private final List<EtcdMember> members = new CopyOnWriteArrayList<>();
  private final Map<String, Long> lookedUpAt = new HashMap<>(); // by endpoint, when it has ended
  private final Set<String> lookingUp = new HashSet<>();
  private volatile Optional<SslContext> tls;
  private volatile boolean closed;

  /**
   * Fails with {@link IllegalArgumentException} on bad certificates.
   *
   * @param onLookup gets the members that a name no longer stands for. It should remove them
   */
  EtcdEndpoints(EtcdConfig config, Executor thread, Consumer<List<EtcdMember>> onLookup) {
    this.config = config;
    this.thread = thread;
    this.onLookup = onLookup;
    this.tls = EtcdClient.tls(config);
    List<String> endpoints = new ArrayList<>(Set.copyOf(config.endpoints()));
    Collections.shuffle(endpoints); // spreads many daemons over the members
    endpoints.stream().map(EtcdAddress::of).forEach(this::add);
  }

  List<EtcdMember> members() {
    return members;
  }

  private void add(EtcdAddress address) {
    members.add(new EtcdMember(address, EtcdClient.channel(config, tls, address)));
  }

  void remove(EtcdMember member) {
    members.remove(member);
    member.close();
  }

  /** Whether the member is a name whose first lookup hasn't ended. */
  boolean awaitsLookup(EtcdMember member) {
    return member.address().isName() && !lookedUpAt.containsKey(member.address().endpoint());
  }

  /** Looks up the member's endpoint, unless that is an IP address or was just looked up. */
  void lookUp(EtcdMember member) {
    EtcdAddress name = EtcdAddress.of(member.address().endpoint());
    Long last = lookedUpAt.get(name.endpoint());
    if (name.isName()
        && (last == null || System.nanoTime() - last >= LOOKUP_PAUSE.toNanos())
        && lookingUp.add(name.endpoint())) {
      Runnable lookup = TaskFailures.OFF_THE_LOOP.guarded("the lookup of etcd", () -> find(name));
      EtcdClient.threads("etcd-lookup").newThread(lookup).start();
    }
  }

  /** Blocks. */
  private void find(EtcdAddress name) {
    List<EtcdAddress> found = new ArrayList<>();
    try {
      found.addAll(name.resolved());
    } finally {
      thread.execute(() -> onFound(name.endpoint(), found));
    }
  }

  private void onFound(String endpoint, List<EtcdAddress> found) {
    lookingUp.remove(endpoint);
    lookedUpAt.put(endpoint, System.nanoTime());
    if (closed) {
      return;
    }
    List<EtcdAddress> known = members.stream().map(EtcdMember::address).toList();
    found.stream().filter(it -> !known.contains(it)).forEach(this::add);
    onLookup.accept(
        members.stream()
            .filter(it -> it.address().endpoint().equals(endpoint))
            .filter(it -> !found.isEmpty() && !found.contains(it.address()))
            .toList());
  }

  /** Reads the certificates again, and replaces all connections. Any thread; blocks. */
  void reconnect() {
    tls = EtcdClient.tls(config);
    thread.execute(() -> members.forEach(this::replaceConnection));
  }

  void replaceConnection(EtcdMember member) {
    if (!closed) {
      member.replaceChannel(EtcdClient.channel(config, tls, member.address()));
    }
  }

  /** Fails all calls. Any thread. */
  void close() {
    closed = true;
    members.forEach(EtcdMember::close);
  }
}
