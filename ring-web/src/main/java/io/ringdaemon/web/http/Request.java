package io.ringdaemon.web.http;

import io.ringdaemon.text.Printable;
import java.net.URI;
import java.util.Collections;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An HTTP request. The router gets it before its body has arrived, so that a body takes memory only
 * if it is needed: see {@link #withWholeBody}. Immutable.
 *
 * @param path still percent-encoded, without the query
 * @param headers by lower-case name; the values of repeated headers are joined by a comma
 * @param body empty until it is read
 * @param caller the client that sent the request
 * @param pathParams parameters that the router found in the path, decoded
 * @param reader reads the body
 * @param clientHasGone whether its connection has closed by now
 */
public record Request(
    String method,
    String path,
    Params query,
    Map<String, String> headers,
    Body.Bytes body,
    Caller caller,
    Map<String, String> pathParams,
    BodyReader reader,
    BooleanSupplier clientHasGone) {
  /** How much a client wants a range of media types, between 0 and 1. */
  private static final Pattern QUALITY = Pattern.compile(";\\s*q\\s*=\\s*(\\d+\\.?\\d*|\\.\\d+)");

  /** No page is deeper. A longer path can't make its error page large. */
  private static final int MAX_DEPTH = 10;

  private static final int MAX_SHOWN = 128;

  /** Reads the body of a request. Called at most once. */
  @FunctionalInterface
  public interface BodyReader {
    /** Fails with an {@link HttpProblem} if the body is too large, too slow or malformed. */
    CompletionStage<Body.Bytes> read();
  }

  public Request {
    headers = Map.copyOf(headers);
    pathParams = Map.copyOf(pathParams);
  }

  /** A request for {@code target}, a path with or without a query. */
  static Request of(
      String method, String target, Map<String, String> headers, Caller caller, BodyReader reader) {
    int mark = target.indexOf('?');
    String path = mark < 0 ? target : target.substring(0, mark);
    Params query = mark < 0 ? Params.NONE : Params.parse(target.substring(mark + 1));
    return new Request(
        method, path, query, headers, Body.Bytes.NONE, caller, Map.of(), reader, () -> false);
  }

  Request withBody(Body.Bytes read) {
    return new Request(
        method, path, query, headers, read, caller, pathParams, reader, clientHasGone);
  }

  /** Reads the body. Completes with a request that contains it. */
  CompletionStage<Request> withWholeBody() {
    return reader.read().thenApply(this::withBody);
  }

  public Request withPathParams(Map<String, String> found) {
    return new Request(method, path, query, headers, body, caller, found, reader, clientHasGone);
  }

  Request withClient(BooleanSupplier hasGone) {
    return new Request(method, path, query, headers, body, caller, pathParams, reader, hasGone);
  }

  Request withIdentity(Identity identity) {
    return new Request(
        method,
        path,
        query,
        headers,
        body,
        caller.withIdentity(identity),
        pathParams,
        reader,
        clientHasGone);
  }

  /**
   * The client, for logs and events: {@code alice (operator) from 10.0.0.7}, or only an address.
   */
  public String actor() {
    return caller.text();
  }

  public Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name.toLowerCase(Locale.ROOT)));
  }

  /** Whether the caller may see the names of all nodes and rings. */
  public boolean mayRead() {
    return !caller.identity().equals(Identity.UNKNOWN) && !isLimited();
  }

  /** Whether the caller's account may use only names with its prefixes. */
  public boolean isLimited() {
    return !caller.identity().prefixes().isEmpty();
  }

  /** Whether the caller may see and use an election, pool, job, ring or key with this name. */
  public boolean mayUse(String name) {
    return !isLimited() || caller.identity().prefixes().stream().anyMatch(name::startsWith);
  }

  /**
   * Throws a 403 unless the caller {@link #mayUse} the name of this {@code kind}, such as "pool".
   */
  public void checkName(String kind, String name) {
    if (!mayUse(name)) {
      throw beyondLimit("the %s \"%s\"".formatted(kind, Printable.text(name, MAX_SHOWN, '?')));
    }
  }

  /** The 403 for a limited account that asks for {@code what}. */
  public HttpProblem beyondLimit(String what) {
    Identity account = caller.identity();
    return new HttpProblem(
            403,
            "The account %s is limited to names that begin with \"%s\", so it can't use %s. See docs/security.md, \"Share a cluster\"."
                .formatted(account.name(), String.join("\" or \"", account.prefixes()), what))
        .ofType("account-limited")
        .with("account", account.name())
        .with("prefixes", account.prefixes());
  }

  /** The name of the caller's account; empty if it sent no credential. */
  public String accountName() {
    return caller.identity().authenticated() ? caller.identity().shownName() : "";
  }

  /** Whether the caller has the role worker or operator. */
  public boolean mayWork() {
    return Access.WORK.allows(caller.identity().role());
  }

  /** Whether the caller may change rings. */
  public boolean mayChange() {
    return Access.CHANGE.allows(caller.identity().role());
  }

  /** False if the daemon has no accounts, and judges the caller by its user. */
  public boolean maySignIn() {
    return caller.identity().whyRefused().isEmpty();
  }

  /** The caller's account, as {@code alice (operator)}; empty if it sent no credential. */
  public String account() {
    Identity identity = caller.identity();
    return identity.authenticated() ? identity.name() + " (" + identity.role().word() + ")" : "";
  }

  /** The page of this server that the browser comes from. */
  public Optional<String> previousPage() {
    try {
      URI from = URI.create(header("referer").orElse(""));
      boolean ours = header("host").filter(host -> host.equals(from.getRawAuthority())).isPresent();
      // With the host, because a proxy may add a prefix.
      return ours ? Optional.of(from.getRawSchemeSpecificPart()) : Optional.empty();
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
  }

  /** A parameter of the route's pattern. */
  public String pathParam(String name) {
    String value = pathParams.get(name);
    if (value == null) {
      throw new IllegalStateException("the route of " + path + " has no parameter " + name);
    }
    return value;
  }

  /** Fields of the body, if it is a form. */
  public Params form() {
    String type = header("content-type").orElse("");
    String lowerCase = type.toLowerCase(Locale.ROOT);
    if (lowerCase.startsWith("multipart/form-data")) {
      return Params.parseMultipart(type, body.array());
    }
    return lowerCase.startsWith("application/x-www-form-urlencoded")
        ? Params.parse(body.text())
        : Params.NONE;
  }

  /**
   * Whether the client asks for {@code mediaType}: its {@code Accept} header contains the type, or
   * all types of that kind, as {@code text/*}, and nothing that the client prefers. A client that
   * accepts everything asks for no type in particular.
   */
  public boolean accepts(String mediaType) {
    Map<String, Double> ranges = new HashMap<>();
    for (String range : header("accept").orElse("").toLowerCase(Locale.ROOT).split(",", -1)) {
      Matcher quality = QUALITY.matcher(range);
      ranges.merge(
          range.split(";", 2)[0].strip(),
          quality.find() ? Double.parseDouble(quality.group(1)) : 1,
          Math::max);
    }
    String kind = mediaType.substring(0, mediaType.indexOf('/')) + "/*";
    double wanted = ranges.getOrDefault(mediaType, ranges.getOrDefault(kind, 0.0));
    return wanted > 0 && wanted >= Collections.max(ranges.values());
  }

  /**
   * The way from this request's path to {@code /}, as {@code ../}. Links and redirects begin with
   * it, so that they also work behind a proxy that adds a prefix.
   */
  public String root() {
    int depth = (int) path.chars().filter(c -> c == '/').count() - 1;
    return depth < 1 ? "./" : "../".repeat(Math.min(depth, MAX_DEPTH));
  }

  /** Whether the request only reads. */
  public boolean isSafe() {
    return method.equals("GET") || method.equals("HEAD") || method.equals("OPTIONS");
  }
}
