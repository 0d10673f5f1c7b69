package io.ringdaemon.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.ReferenceCounted;
import io.netty.util.concurrent.ScheduledFuture;
import io.ringdaemon.time.internal.Lane;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The connection of a client. Answers requests one after the other, and refuses those that are
 * malformed, too large or too slow. After a refusal the connection is closed with a delay, so that
 * the client can read the response.
 *
 * <pre>
 *   READING ──head──▶ WORKING ──answer──▶ WRITING ──▶ READING
 *      │                 │ ▲                 │
 *      │                 ▼ │ body            └──refusal, body not read, last request──▶ DRAINING
 *      │            READING BODY                                                           │
 *      └──no request in time──▶ CLOSED ◀───────────────────────────────────────────────────┘
 * </pre>
 *
 * <p><b>Threading:</b> confined to the channel's event loop. <b>Bounds:</b> data that arrives while
 * a request is handled isn't decoded. The memory of a request counts in {@link
 * SharedState#updateMemory} until the request is answered.
 */
@SuppressWarnings(
    "FutureReturnValueIgnored") // close(), and writes that close the connection on failure
final class HttpConnection extends ChannelInboundHandlerAdapter {
  private static final System.Logger log = System.getLogger(HttpConnection.class.getName());
  private static final long DRAIN_MILLIS = 1000;

  /**
   * Clients keep connections for minutes, and some repeat no request whose connection was closed.
   * If there are too many connections, the idle ones make room.
   */
  private static final Duration IDLE_TIMEOUT = Duration.ofHours(1);

  private static final int SMALL_RESPONSE = 4 << 10;
  private static final long COSTLY_PAGE = Duration.ofMillis(50).toNanos();

  private final SharedState shared;
  private StrictRequestDecoder decoder;

  /** The request that is being handled; null if there is none, or its response is known. */
  private @Nullable IncomingRequest currentRequest;

  private @Nullable CompletableFuture<Response> pendingResponse;
  private @Nullable ScheduledFuture<?> timer;
  private @Nullable ScheduledFuture<?> draining;
  private long deadline;
  private long checkedAt; // when the timer runs
  private boolean waitingForClient;
  private boolean answered; // an earlier request
  private @Nullable EventConnection eventConnection;
  private @Nullable ChunkedResponse chunkedResponse;
  private @Nullable Caller caller;

  /**
   * Memory of the current request that counts towards the limit. Changed only by {@link
   * SharedState}.
   */
  long countedMemory;

  /** Whether {@link SharedState} has chosen this connection to be closed to free memory. */
  boolean closing;

  /** True from the head of a request until its response is written. */
  private boolean busy;

  /** Whether the current request is handled before requests that only read. */
  private boolean urgent;

  private boolean longPoll; // a stop doesn't wait for it

  /** Whether further data from the client is dropped. */
  private boolean discarding;

  /** Whether a request has found no room, so that the connection closes after its next response. */
  private boolean lacksRoom;

  /** {@code decoder} is the decoder in the same pipeline. */
  HttpConnection(SharedState shared, StrictRequestDecoder decoder) {
    this.shared = shared;
    this.decoder = decoder;
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    waitForClient(ctx);
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    stopWaitingForClient();
    cancel(timer);
    cancel(draining);
    endChunks();
    IncomingRequest request = currentRequest;
    currentRequest = null;
    shared.updateMemory(this, 0);
    EventConnection streaming = eventConnection;
    if (streaming != null) {
      shared.streams.decrementAndGet();
      streaming.close();
    }
    CompletableFuture<Response> unfinished = pendingResponse;
    if (unfinished != null) {
      unfinished.cancel(false);
    }
    if (request != null) {
      request.wholeBody.completeExceptionally(new CancellationException("the client has gone"));
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    try {
      if (discarding) {
        return;
      }
      if (message instanceof HttpRequest head) {
        onHead(ctx, head);
      }
      if (message instanceof HttpContent content) {
        onContent(ctx, content);
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (!updateMemory()) {
      makeRoom(ctx);
    }
    ctx.fireChannelReadComplete();
  }

  private void onHead(ChannelHandlerContext ctx, HttpRequest head) {
    stopWaitingForClient();
    decoder.pause();
    busy = true;
    HttpProblem problem = IncomingRequest.validate(head, shared.limits);
    if (problem != null) {
      refuse(ctx, problem);
      return;
    }
    IncomingRequest incoming = new IncomingRequest(head);
    currentRequest = incoming;
    if (!updateMemory()) {
      lacksRoom = true;
      refuse(ctx, overloaded(head.uri()));
      return;
    }
    Request request;
    try {
      request = IncomingRequest.toRequest(head, caller(ctx), () -> readBody(ctx, incoming));
    } catch (HttpProblem malformed) {
      refuse(ctx, malformed);
      return;
    }
    urgent = shared.handler.isUrgent(request);
    longPoll = !urgent && request.query().has("index");
    runInOrder(ctx, incoming, () -> handle(ctx, incoming, request));
  }

  /**
   * Runs {@code work} now if the request is urgent, otherwise after earlier requests that only
   * read.
   */
  private void runInOrder(ChannelHandlerContext ctx, IncomingRequest incoming, Runnable work) {
    if (urgent) {
      runOrClose(ctx, work);
      return;
    }
    shared
        .readQueue(ctx.executor())
        .executeLater(
            Lane.OPERATIONS,
            () -> {
              if (incoming == currentRequest) {
                runOrClose(ctx, work);
              }
            });
  }

  /**
   * Runs {@code work} for the client of a connection. If it fails, even for lack of memory, the
   * failure is logged and the connection closed: otherwise the client would wait forever.
   */
  static void runOrClose(ChannelHandlerContext ctx, Runnable work) {
    try {
      work.run();
    } catch (Throwable bug) {
      ctx.pipeline().fireExceptionCaught(bug);
    }
  }

  private static Response tooManySlowClients(@Nullable IncomingRequest request) {
    return Response.busy(
        ConsulDialect.busyStatus(request == null ? "" : request.uri),
        "Too many slow clients. Try again in a moment.");
  }

  private static HttpProblem overloaded(String uri) {
    return new HttpProblem(
            ConsulDialect.busyStatus(uri), "Too many requests at once. Try again in a moment.")
        .withHeader("Retry-After", "5");
  }

  /**
   * The client of this connection. Called after a request has arrived, when the TLS handshake is
   * done.
   */
  private Caller caller(ChannelHandlerContext ctx) {
    Caller known = caller;
    if (known == null) {
      known =
          new Caller(
              address(ctx.channel()),
              CertificateNames.of(ctx.pipeline()),
              HttpsHandler.isPlain(ctx.channel()),
              ctx.channel().localAddress() instanceof InetSocketAddress server
                      && ctx.channel().remoteAddress() instanceof InetSocketAddress client
                  ? new ClientSocket(server, client, CertificateNames.ofServer(ctx.pipeline()))
                  : ClientSocket.UNKNOWN,
              Identity.UNKNOWN);
      caller = known;
    }
    return known;
  }

  /** The client's IP address. */
  static String address(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress remote
        ? remote.getAddress().getHostAddress()
        : "unknown";
  }

  private void handle(ChannelHandlerContext ctx, IncomingRequest incoming, Request request) {
    long began = now(ctx);
    CompletableFuture<Response> pending = shared.handler.handle(request).toCompletableFuture();
    pendingResponse = pending;
    long ended = now(ctx);
    pending.whenComplete((response, failure) -> {
      Response sent = failure == null ? response : toResponse(failure);
      long pause =
          ended - began > COSTLY_PAGE && isPage(sent)
              ? shared.longAnswers.pauseAfter(began, ended)
              : 0;
      if (pause > 0) { // its client can't ask for the next one meanwhile
        ctx.executor()
            .schedule(
                () -> runOrClose(ctx, () -> onResponse(ctx, incoming, sent)),
                pause,
                TimeUnit.NANOSECONDS);
      } else if (ctx.executor().inEventLoop()) {
        runOrClose(ctx, () -> onResponse(ctx, incoming, sent));
      } else {
        ctx.executor()
            .execute(() -> runInOrder(ctx, incoming, () -> onResponse(ctx, incoming, sent)));
      }
    });
  }

  private static boolean isPage(Response response) {
    return response.headers().getOrDefault("Content-Type", "").startsWith("text/html");
  }

  /** Handlers answer expected failures themselves. */
  private static Response toResponse(Throwable failure) {
    if (!(failure instanceof CancellationException)) { // the client has gone
      log.log(System.Logger.Level.ERROR, "a request failed because of a bug", failure);
    }
    return Response.problem(500, "Something went wrong. See this daemon's log.");
  }

  /** Reads the body when the handler asks for it. Any thread. */
  private CompletionStage<Body.Bytes> readBody(
      ChannelHandlerContext ctx, IncomingRequest incoming) {
    if (!incoming.wholeBody.isDone()) {
      if (ctx.executor().inEventLoop()) {
        startReadingBody(ctx, incoming);
      } else {
        ctx.executor().execute(() -> startReadingBody(ctx, incoming));
      }
    }
    return incoming.wholeBody;
  }

  private void startReadingBody(ChannelHandlerContext ctx, IncomingRequest incoming) {
    if (incoming != currentRequest || incoming.wholeBody.isDone()) {
      return; // already answered or refused, or the client has disconnected
    }
    if (incoming.expectsContinue) {
      ctx.writeAndFlush(HttpWriter.continueResponse());
    }
    waitForClient(ctx);
    decoder.resume();
  }

  private void onContent(ChannelHandlerContext ctx, HttpContent content) {
    IncomingRequest request = currentRequest;
    if (request == null || request.wholeBody.isDone()) {
      return;
    }
    if (content.decoderResult().isFailure()) {
      failBody(request, HttpProblem.badRequest("The request body is malformed."));
      return;
    }
    try {
      request.addBody(content.content());
    } catch (HttpProblem problem) {
      failBody(request, problem);
      return;
    }
    if (request.bodyBytes() > shared.limits.body(request.uri)) {
      failBody(request, IncomingRequest.tooLarge(shared.limits.body(request.uri)));
    } else if (!updateMemory()) {
      makeRoom(ctx);
    } else if (content instanceof LastHttpContent) {
      stopWaitingForClient();
      decoder.pause();
      request.hasArrived = true;
      runInOrder(ctx, request, request::completeBody);
    }
  }

  /** Fails the request body. The handler that waits for it responds with {@code problem}. */
  private void failBody(IncomingRequest request, HttpProblem problem) {
    shared.badRequests.increment();
    stopWaitingForClient();
    decoder.discard();
    request.dropBody();
    request.wholeBody.completeExceptionally(problem);
  }

  /** Responds with {@code problem}, drops further data, then closes the connection. */
  private void refuse(ChannelHandlerContext ctx, HttpProblem problem) {
    shared.badRequests.increment();
    currentRequest = null;
    decoder.discard();
    updateMemory();
    write(ctx, null, Response.problem(problem.status(), problem.detail()).with(problem.headers()));
  }

  /**
   * Reports the memory of the current request and of undecoded data. False if there is no room for
   * it.
   */
  private boolean updateMemory() {
    IncomingRequest request = currentRequest;
    long bytes = request == null ? 0 : request.memory();
    return shared.updateMemory(this, bytes + (discarding ? 0 : decoder.bufferedBytes()));
  }

  /**
   * Frees the memory of data that is still arriving, and refuses its request. A request that has
   * arrived whole gets its usual response. Any thread.
   */
  void makeRoom(ChannelHandlerContext ctx) {
    if (!ctx.executor().inEventLoop()) {
      ctx.executor().execute(() -> makeRoom(ctx));
      return;
    }
    if (discarding || !ctx.channel().isActive()) {
      return;
    }
    shared.refusedConnections.increment();
    discarding = true;
    lacksRoom = true;
    decoder.discard();
    IncomingRequest request = currentRequest;
    if (request != null && !request.hasArrived) {
      failBody(request, overloaded(request.uri));
    } else if (!busy) {
      stopWaitingForClient();
      busy = true;
      refuse(ctx, overloaded(""));
    }
    updateMemory();
  }

  private void onResponse(ChannelHandlerContext ctx, IncomingRequest request, Response response) {
    pendingResponse = null;
    if (!ctx.channel().isActive()) {
      return;
    }
    currentRequest = null;
    answered = true;
    updateMemory();
    Body body = response.body();
    if (request.headOnly
        || (body instanceof Body.Bytes bytes && bytes.length() <= ChunkedResponse.CHUNK)) {
      write(ctx, request, response);
    } else if (!(body instanceof EventStream stream)) {
      ChunkedResponse.Chunks chunks = shared.chunks(body);
      if (chunks == null) {
        write(ctx, request, tooManySlowClients(request));
      } else {
        writeInChunks(ctx, request, response, chunks);
      }
    } else if (shared.streams.incrementAndGet() > shared.limits.streams()) {
      shared.streams.decrementAndGet();
      write(
          ctx,
          request,
          Response.busy(503, "Too many event streams are open. Try again in a moment."));
    } else {
      stream(ctx, request, response, stream);
    }
  }

  /** From now on the connection only sends events. Further requests aren't decoded. */
  private void stream(
      ChannelHandlerContext ctx, IncomingRequest request, Response response, EventStream stream) {
    EventConnection opened = new EventConnection(ctx, shared);
    eventConnection = opened; // gives its place back when the channel is closed
    ResponseCompressor.expect(ctx.pipeline(), request.acceptEncoding);
    ctx.writeAndFlush(HttpWriter.eventHead(response, request.http10))
        .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    opened.open(stream);
  }

  /** {@code request} is null for a refusal. */
  private void write(
      ChannelHandlerContext ctx, @Nullable IncomingRequest request, Response response) {
    boolean last = request == null || isLast(request);
    boolean headOnly = request != null && request.headOnly;
    boolean http10 = request != null && request.http10;
    Body.Bytes body =
        !headOnly && response.body() instanceof Body.Bytes bytes ? bytes : Body.Bytes.NONE;
    int size = body.length();
    boolean compressible = request != null && size >= ResponseCompressor.MIN_BYTES;
    ReferenceCounted message =
        compressible
            ? HttpWriter.compressible(response, body, !last, http10)
            : HttpWriter.encode(ctx.alloc(), response, headOnly, !last, http10);
    if (size <= SMALL_RESPONSE) {
      shared.unsent.addAndGet(size); // short responses may exceed the limit
    } else if (!shared.reserve(size)) {
      message.release();
      write(ctx, request, tooManySlowClients(request));
      return;
    }
    if (request != null && compressible) {
      ResponseCompressor.expect(ctx.pipeline(), request.acceptEncoding);
    }
    ChannelFuture written =
        message instanceof ByteBuf bytes ? writeDirectly(ctx, bytes) : ctx.writeAndFlush(message);
    written.addListener(done -> {
      shared.unsent.addAndGet(-size);
      onWritten(ctx, done.isSuccess(), last);
    });
  }

  /** Skips all handlers above TLS. A time limit is needed only if the socket's buffer is full. */
  private ChannelFuture writeDirectly(ChannelHandlerContext ctx, ByteBuf response) {
    ChannelFuture written =
        ctx.pipeline().context(FlushConsolidationHandler.class).writeAndFlush(response);
    if (!written.isDone()) {
      long limit = shared.limits.writeTimeout().toNanos();
      var timeout = ctx.executor().schedule(() -> ctx.close(), limit, TimeUnit.NANOSECONDS);
      written.addListener(done -> timeout.cancel(false));
    }
    return written;
  }

  /**
   * Whether the connection closes after this response. It must if the body wasn't read, because the
   * rest of the body would be decoded as the next request.
   */
  private boolean isLast(IncomingRequest request) {
    boolean bodyRead = request.wholeBody.isDone() && !request.wholeBody.isCompletedExceptionally();
    return !request.keepAlive || !bodyRead || lacksRoom || shared.stopping.getAsBoolean();
  }

  /** For HTTP/1.0 clients, the end of the connection marks the end of the body. */
  private void writeInChunks(
      ChannelHandlerContext ctx,
      IncomingRequest request,
      Response response,
      ChunkedResponse.Chunks chunks) {
    boolean last = request.http10 || isLast(request);
    ChunkedResponse started =
        new ChunkedResponse(
            ctx,
            shared,
            chunks,
            end ->
                end.addListener(done -> {
                  endChunks();
                  onWritten(ctx, done.isSuccess(), last);
                }));
    chunkedResponse = started; // releases the chunks when the channel is closed
    shared.chunkedResponses.incrementAndGet();
    ResponseCompressor.expect(ctx.pipeline(), request.acceptEncoding);
    ctx.write(HttpWriter.head(response, !last, request.http10));
    started.continueSending();
  }

  private void endChunks() {
    ChunkedResponse ended = chunkedResponse;
    if (ended != null) {
      chunkedResponse = null;
      shared.chunkedResponses.decrementAndGet();
      ended.close();
    }
  }

  private void onWritten(ChannelHandlerContext ctx, boolean success, boolean last) {
    busy = false;
    if (!success) {
      ctx.close();
    } else if (last || lacksRoom) {
      drain(ctx);
    } else {
      if (decoder.hasLargeBuffer()) {
        StrictRequestDecoder old = decoder;
        decoder = new StrictRequestDecoder(shared.limits);
        decoder.pause(); // replace() passes it the data that the old one has buffered
        ctx.pipeline().replace(old, null, decoder);
      }
      waitForClient(ctx);
      decoder.resume();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    ChunkedResponse response = chunkedResponse;
    if (response != null) {
      response.continueSending();
    }
    EventConnection streaming = eventConnection;
    if (streaming != null) {
      streaming.continueSending();
    }
  }

  /**
   * Closes only our side at first. If both sides were closed at once, a client that is still
   * sending would lose the response.
   */
  private void drain(ChannelHandlerContext ctx) {
    discarding = true;
    stopWaitingForClient();
    decoder.discard();
    if (ctx.channel() instanceof DuplexChannel duplex) {
      duplex.shutdownOutput().addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }
    if (lacksRoom) { // its request was valid, so it gets the usual time to send the rest
      waitForClient(ctx);
    } else {
      draining = ctx.executor().schedule(() -> ctx.close(), DRAIN_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Waits for a request or its body until the deadline. Closes the connection if the server is
   * stopping.
   */
  private void waitForClient(ChannelHandlerContext ctx) {
    stopWaitingForClient();
    if (shared.stopping.getAsBoolean()) {
      ctx.close();
      return;
    }
    shared.beginWaiting(this, ctx);
    waitingForClient = true;
    boolean idle = answered && currentRequest == null && !discarding;
    deadline = now(ctx) + (idle ? IDLE_TIMEOUT : shared.limits.requestTimeout()).toNanos();
    if (timer == null || deadline - checkedAt < 0) {
      cancel(timer);
      scheduleCheck(ctx);
    }
  }

  /**
   * Uses one timer for all requests of a connection, because most arrive long before the deadline.
   */
  private void scheduleCheck(ChannelHandlerContext ctx) {
    checkedAt = deadline;
    timer =
        ctx.executor()
            .schedule(() -> checkDeadline(ctx), deadline - now(ctx), TimeUnit.NANOSECONDS);
  }

  private static long now(ChannelHandlerContext ctx) {
    return ctx.executor().ticker().nanoTime();
  }

  private void checkDeadline(ChannelHandlerContext ctx) {
    timer = null;
    if (waitingForClient && deadline - now(ctx) > 0) {
      scheduleCheck(ctx);
    } else if (waitingForClient) {
      onTimeout(ctx);
    }
  }

  private void onTimeout(ChannelHandlerContext ctx) {
    IncomingRequest request = currentRequest;
    if (request != null) {
      failBody(request, new HttpProblem(408, "The request took too long to arrive."));
    } else {
      ctx.close();
    }
  }

  private void stopWaitingForClient() {
    if (waitingForClient) {
      waitingForClient = false;
      shared.endWaiting(this);
    }
  }

  private static void cancel(@Nullable ScheduledFuture<?> timer) {
    if (timer != null) {
      timer.cancel(false);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    EventConnection streaming = eventConnection;
    if (event instanceof HttpServer.Event && streaming != null) {
      streaming.end();
    } else if (event == HttpServer.Event.STOP && (!busy || (longPoll && pendingResponse != null))) {
      ctx.close();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    Throwable actual = cause instanceof DecoderException ? cause.getCause() : cause;
    if (!(actual instanceof IOException || actual instanceof ChannelException)) {
      // the others are connection resets, TLS errors and write timeouts
      log.log(System.Logger.Level.ERROR, "a connection was closed because of a bug", cause);
    }
    ctx.close();
  }
}
