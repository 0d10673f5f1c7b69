package io.ringdaemon.pool.internal;

import com.google.protobuf.ByteString;
import io.ringdaemon.proto.PoolChange;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.proto.PoolResult;
import io.ringdaemon.text.Passwords;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * What an edit makes of a pool's list, and what it changes. The leader and a dry run use the same
 * rules. A list is a map from names to data in UTF-8, in its order. Pure.
 */
public final class Lists {
  public static final String STALE =
      "The list has been changed or removed since it had this ETag. Read it again, and repeat your change if it is still needed.";

  /** Of each kind of change, so many items are named. */
  private static final int MAX_NAMES = 5;

  private static final int TAG_BYTES = 8;

  private Lists() {}

  public static Map<String, ByteString> of(Map<String, String> texts) {
    Map<String, ByteString> list = new LinkedHashMap<>();
    texts.forEach((name, data) -> list.put(name, ByteString.copyFromUtf8(data)));
    return list;
  }

  /** An item whose data means the same as before keeps its text, so that it doesn't restart. */
  public static Map<String, ByteString> edited(
      Map<String, ByteString> before, PoolEdit.Verb verb, Map<String, ByteString> given) {
    boolean replaces = verb == PoolEdit.Verb.SET || verb == PoolEdit.Verb.CREATE;
    Map<String, ByteString> after = new LinkedHashMap<>(replaces ? Map.of() : before);
    if (verb == PoolEdit.Verb.REMOVE) {
      given.keySet().forEach(after::remove);
    } else if (replaces || verb == PoolEdit.Verb.ADD) {
      given.forEach((name, data) -> {
        ByteString stored = before.getOrDefault(name, data);
        boolean keeps = (!replaces && data.isEmpty()) || JsonData.isRespelled(stored, data);
        after.put(name, keeps ? stored : data);
      });
    }
    return after;
  }

  public static Optional<String> refusalOfRestart(
      Map<String, ByteString> list, Collection<String> items) {
    return items.stream()
        .filter(item -> !list.containsKey(item))
        .findFirst()
        .map(Passwords::masked)
        .map(
            "The item \"%s\" isn't on the list, so nothing is restarted. Check its name."
                ::formatted);
  }

  /** The answer to an edit that has made {@code after}, which has this tag, of {@code before}. */
  public static PoolResult difference(
      Map<String, ByteString> before, Map<String, ByteString> after, String tag) {
    List<String> added = names(after, name -> !before.containsKey(name));
    List<String> removed = names(before, name -> !after.containsKey(name));
    List<String> changed =
        names(after, name -> before.containsKey(name) && !before.get(name).equals(after.get(name)));
    List<String> bare =
        names(
            after,
            name ->
                ByteString.EMPTY.equals(after.get(name))
                    && !ByteString.EMPTY.equals(before.get(name)));
    boolean hadData = before.values().stream().anyMatch(data -> !data.isEmpty());
    return PoolResult.newBuilder()
        .setDecision(PoolResult.Decision.DONE)
        .setAdded(added.size())
        .setRemoved(removed.size())
        .setChange(
            PoolChange.newBuilder()
                .setChanged(changed.size())
                .setWithoutData(hadData ? bare.size() : 0)
                .addAllFirstAdded(first(added))
                .addAllFirstRemoved(first(removed))
                .addAllFirstChanged(first(changed))
                .setTag(tag))
        .build();
  }

  private static List<String> names(Map<String, ByteString> list, Predicate<String> which) {
    return list.keySet().stream().filter(which).toList();
  }

  private static List<String> first(List<String> names) {
    return names.subList(0, Math.min(names.size(), MAX_NAMES));
  }

  /**
   * The list's ETag, without quotes. It depends on names and data alone. It is for operators only,
   * because it can confirm a guessed password.
   */
  public static String tag(Map<String, ByteString> list) {
    MessageDigest digest = sha256();
    // Neither names nor data contain NUL.
    list.forEach((name, data) -> {
      digest.update((name + '\0').getBytes(StandardCharsets.UTF_8));
      digest.update(data.toByteArray());
      digest.update((byte) 0);
    });
    return HexFormat.of().formatHex(digest.digest(), 0, TAG_BYTES);
  }

  public static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }
}
