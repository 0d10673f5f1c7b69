package io.ringdaemon.feature.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DatagramDnsResponse;
import io.netty.handler.codec.dns.DefaultDnsRawRecord;
import io.netty.handler.codec.dns.DnsQuestion;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponse;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.handler.codec.dns.DnsSection;
import io.netty.util.NetUtil;
import io.ringdaemon.client.internal.HostDialer;
import io.ringdaemon.daemon.config.HostPort;
import io.ringdaemon.election.Leadership;
import io.ringdaemon.ring.Instance;
import io.ringdaemon.ring.Operation;
import io.ringdaemon.web.DaemonState;
import io.ringdaemon.web.RingStatus;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Answers for {@code ring.internal}: {@code RING.leader} and {@code RING.members}, and {@code
 * HEX.addr}, to which SRV records point. Nothing may be cached. A name without instances has an
 * empty answer, because after NXDOMAIN resolvers try other domains.
 *
 * <p>Blocks while it looks up an instance whose address is a host name.
 */
record Zone(DaemonState state) {
  private static final String APEX = "ring.internal.";
  private static final Pattern RING =
      Pattern.compile("(?:_[^.]*\\.){0,2}(.+)\\.(leader|members)\\.");
  private static final Pattern ADDRESS = Pattern.compile("([0-9a-f]{8}|[0-9a-f]{32})\\.addr\\.");
  private static final Set<String> PARENTS = Set.of("", "leader.", "members.", "addr.");
  private static final int MIN_UDP = 512;
  private static final int MAX_UDP = 8_192;
  private static final int MAX_TCP = 65_535;
  private static final int MAX_WEIGHT = 65_535;

  /** HAProxy divides the weight of an SRV record by this, and rounds up. */
  private static final int WEIGHT_STEP = 256;

  /** Of a message without its question's name, with EDNS. */
  private static final int MESSAGE_BYTES = 28;

  /** Of a record without its name and data. */
  private static final int RECORD_BYTES = 11;

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Entry(DnsSection section, String name, DnsRecordType type, byte[] data) {}

  /** {@code udpSize}: what the client announced with EDNS. */
  void answer(DnsQuestion question, OptionalInt udpSize, DnsResponse response) {
    List<Entry> entries = new ArrayList<>();
    DnsResponseCode code = find(question, entries);
    boolean known = code.equals(DnsResponseCode.NOERROR) || code.equals(DnsResponseCode.NXDOMAIN);
    if (known && entries.isEmpty()) {
      entries.add(soa(DnsSection.AUTHORITY));
    }
    response.setCode(code).setAuthoritativeAnswer(known).addRecord(DnsSection.QUESTION, question);
    int room =
        response instanceof DatagramDnsResponse
            ? Math.clamp(udpSize.orElse(0), MIN_UDP, MAX_UDP)
            : MAX_TCP;
    room -= MESSAGE_BYTES + question.name().length();
    entries.sort(Comparator.comparing(Entry::section));
    for (Entry entry : entries) {
      room -= RECORD_BYTES + entry.name.length() + entry.data.length;
      if (room < 0) {
        response.setTruncated(
            entry.section == DnsSection.ANSWER && response instanceof DatagramDnsResponse);
        break;
      }
      response.addRecord(
          entry.section,
          new DefaultDnsRawRecord(entry.name, entry.type, 0, Unpooled.wrappedBuffer(entry.data)));
    }
    if (udpSize.isPresent()) {
      response.addRecord(
          DnsSection.ADDITIONAL,
          new DefaultDnsRawRecord(".", DnsRecordType.OPT, MAX_UDP, 0, Unpooled.EMPTY_BUFFER));
    }
  }

  private DnsResponseCode find(DnsQuestion question, List<Entry> entries) {
    String name = question.name().toLowerCase(Locale.ROOT);
    if (!("." + name).endsWith("." + APEX) || question.dnsClass() != DnsRecord.CLASS_IN) {
      return DnsResponseCode.REFUSED;
    }
    String local = name.substring(0, name.length() - APEX.length());
    Matcher ring = RING.matcher(local);
    Matcher address = ADDRESS.matcher(local);
    if (ring.matches()) {
      return findRing(question, ring.group(1), ring.group(2).equals("leader"), entries);
    }
    if (address.matches()) {
      addresses(question, Stream.of(HexFormat.of().parseHex(address.group(1))))
          .forEach(entries::add);
    } else if (local.isEmpty() && question.type().equals(DnsRecordType.SOA)) {
      entries.add(soa(DnsSection.ANSWER));
    }
    return address.matches() || PARENTS.contains(local)
        ? DnsResponseCode.NOERROR
        : DnsResponseCode.NXDOMAIN;
  }

  private DnsResponseCode findRing(
      DnsQuestion question, String name, boolean leader, List<Entry> entries) {
    Function<String, Optional<RingStatus>> lookup = leader ? state::ringOrElection : state::ring;
    RingStatus ring =
        lookup.apply(name).or(() -> findFirst(name::equalsIgnoreCase, lookup)).orElse(null);
    if (state.loading(ring == null ? name : ring.name())) {
      return DnsResponseCode.SERVFAIL;
    }
    if (ring == null) { // resolvers ask for each parent of a name, and give up at NXDOMAIN
      return findFirst(it -> it.toLowerCase(Locale.ROOT).endsWith("." + name), lookup).isPresent()
          ? DnsResponseCode.NOERROR
          : DnsResponseCode.NXDOMAIN;
    }
    Map<String, Integer> weights = new HashMap<>(); // by address
    if (leader) {
      ring.leader()
          .map(Leadership.Leader::addr)
          .filter(it -> !it.isEmpty())
          .ifPresent(address -> weights.put(address, 1));
    } else {
      ring.ring().instances().stream()
          .filter(one -> one.serves(Operation.LIVE))
          .forEach(one -> weights.merge(one.address(), weightOf(one), Integer::sum));
    }
    List<Map.Entry<String, Integer>> instances = shuffledByWeight(weights);
    if (question.type().equals(DnsRecordType.SRV)) {
      for (Map.Entry<String, Integer> instance : instances) {
        HostPort.parse(instance.getKey())
            .ifPresent(at -> addService(question.name(), at, instance.getValue(), entries));
      }
    } else {
      addresses(
              question,
              instances.stream()
                  .flatMap(it -> host(it.getKey()).stream())
                  .flatMap(host -> HostDialer.addresses(host).stream())
                  .distinct()
                  .map(InetAddress::getAddress))
          .forEach(entries::add);
    }
    return DnsResponseCode.NOERROR;
  }

  /** Only registered processes have weights. */
  private static int weightOf(Instance instance) {
    return instance.desc().registrant().map(it -> it.weight() * WEIGHT_STEP).orElse(1);
  }

  /** Most clients take the first address, so its chance to be first follows its weight. */
  private static List<Map.Entry<String, Integer>> shuffledByWeight(Map<String, Integer> weights) {
    List<Map.Entry<String, Integer>> repeated = new ArrayList<>();
    for (Map.Entry<String, Integer> address : weights.entrySet()) {
      repeated.addAll(Collections.nCopies(Math.max(1, address.getValue() / WEIGHT_STEP), address));
    }
    Collections.shuffle(repeated);
    return repeated.stream().distinct().toList();
  }

  /** A process that has registered without a port has only a host as its address. */
  private static Optional<String> host(String address) {
    return HostPort.parse(address)
        .map(HostPort::host)
        .or(() -> Optional.of(address).filter(HostPort::isHost));
  }

  /** Sorted, so that all daemons choose the same of two names that differ only in their case. */
  private Optional<RingStatus> findFirst(
      Predicate<String> wanted, Function<String, Optional<RingStatus>> lookup) {
    return state.ringsAndElections().stream()
        .filter(wanted)
        .sorted()
        .flatMap(it -> lookup.apply(it).stream())
        .findFirst();
  }

  private static void addService(String name, HostPort instance, int weight, List<Entry> entries) {
    byte[] ip = NetUtil.createByteArrayFromIpAddressString(instance.host());
    String target = ip == null ? instance.host() : HexFormat.of().formatHex(ip) + ".addr." + APEX;
    if (target.matches("([^.]{1,63}(\\.|$))+")) {
      ByteBuf data =
          Unpooled.buffer()
              .writeShort(1) // priority
              .writeShort(Math.min(weight, MAX_WEIGHT))
              .writeShort(instance.port());
      entries.add(
          new Entry(
              DnsSection.ANSWER,
              name,
              DnsRecordType.SRV,
              ByteBufUtil.getBytes(withName(data, target))));
    }
    if (ip != null) {
      entries.add(new Entry(DnsSection.ADDITIONAL, target, typeOf(ip), ip));
    }
  }

  private static Stream<Entry> addresses(DnsQuestion question, Stream<byte[]> ips) {
    return ips.filter(ip -> typeOf(ip).equals(question.type()))
        .map(ip -> new Entry(DnsSection.ANSWER, question.name(), question.type(), ip));
  }

  private static DnsRecordType typeOf(byte[] ip) {
    return ip.length == 4 ? DnsRecordType.A : DnsRecordType.AAAA;
  }

  /** Its last number, 0, is how long an empty answer may be cached (RFC 2308). */
  private static Entry soa(DnsSection section) {
    return new Entry(
        section,
        APEX,
        DnsRecordType.SOA,
        ByteBufUtil.getBytes(
            withName(withName(Unpooled.buffer(), APEX), APEX)
                .writeInt(1)
                .writeZero(4 * Integer.BYTES)));
  }

  private static ByteBuf withName(ByteBuf data, String name) {
    Stream.of(name.split("\\."))
        .forEach(label ->
            data.writeByte(label.length()).writeCharSequence(label, StandardCharsets.US_ASCII));
    return data.writeByte(0);
  }
}
