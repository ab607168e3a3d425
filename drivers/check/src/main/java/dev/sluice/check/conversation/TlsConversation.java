package dev.sluice.check.conversation;

import dev.sluice.check.tls.CheckTlsContextCache;
import dev.sluice.check.tls.LegacyTlsAlgorithms;
import dev.sluice.check.tls.SniName;
import dev.sluice.check.tls.TlsOptions;
import dev.sluice.linux.TlsError;
import java.nio.ByteBuffer;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Runs another {@link CheckConversation} inside TLS, with an {@link SSLEngine} as the client.
 * {@link CheckTlsContextCache} decides which certificates are valid.
 *
 * <p>The methods are called on the check thread. The costly parts of the handshake are offloaded to
 * a worker thread: its start, which generates keys, and the engine's delegated tasks. While such
 * work runs, {@code busy} is true, only the worker touches the engine, and received bytes wait in
 * {@code netIn}.
 */
public final class TlsConversation implements CheckConversation {
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private static final int WARNING_RECORD_BYTES = 7;

  private final SSLEngine engine;
  private final CheckConversation inner;
  private final TlsOptions options;
  private final @Nullable Offload offload;
  private Runnable progressed = () -> {};
  private boolean busy;
  private boolean peerClosed;
  private ByteBuffer netIn;
  private ByteBuffer netOut;
  private ByteBuffer plain;
  private boolean innerBegun;
  private boolean innerClosed;
  private @Nullable ResponseEvaluation tlsFailure;

  /** The exception that offloaded work has thrown, or null. */
  private @Nullable Throwable thrown;

  /** Whether the attempt is over, so that worker threads can skip their work. */
  private volatile boolean onAttemptEnded;

  /** Runs work on a worker thread, and then a continuation on the check thread. */
  @FunctionalInterface
  public interface Offload {
    void run(Runnable work, Runnable then);
  }

  /**
   * Creates a client that does all work on the calling thread.
   *
   * @param serverName the name for SNI, or null to send none
   */
  public TlsConversation(CheckConversation inner, @Nullable SniName serverName) {
    this(inner, new TlsOptions(CheckTlsContextCache.plain(), serverName, false, "", null), null);
  }

  /**
   * Creates a client.
   *
   * @param offload runs the costly parts of the handshake, or null to run them on the calling
   *     thread
   */
  public TlsConversation(CheckConversation inner, TlsOptions options, @Nullable Offload offload) {
    this.inner = inner;
    this.options = options;
    this.offload = offload;
    SniName name = options.serverName();
    String host = name == null ? "" : name.name();
    // The engine looks up a resumable session by this host and port, and sends the host as the
    // server name.
    engine =
        options.session() == null
            ? options.context().createSSLEngine()
            : options
                .context()
                .createSSLEngine(host, options.session().cacheKey(System.nanoTime()));
    engine.setUseClientMode(true);
    LegacyTlsAlgorithms.offerAll(engine);
    if (name != null) {
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setServerNames(List.of(name));
      engine.setSSLParameters(parameters);
    }
    if (!options.protocol().isEmpty()) {
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {options.protocol()});
      engine.setSSLParameters(parameters);
    }
    // The buffers start small, because thousands of checks may be waiting for silent servers.
    netIn = ByteBuffer.allocate(1024);
    netOut = NOTHING;
    plain = NOTHING;
  }

  @Override
  public void setProgressCallback(Runnable callback) {
    progressed = callback;
  }

  @Override
  public void begin() {
    if (offload == null) {
      startHandshake();
      advanceOrFail();
    } else {
      busy = true;
      offload.run(this::startHandshake, this::resume);
    }
  }

  private void startHandshake() {
    try {
      if (!onAttemptEnded) {
        engine.beginHandshake();
      }
    } catch (SSLException | RuntimeException | Error e) {
      thrown = e;
    }
  }

  @Override
  public void onAttemptEnded() {
    onAttemptEnded = true;
    inner.onAttemptEnded();
  }

  @Override
  public boolean pausesReadingToSend() {
    return inner.pausesReadingToSend();
  }

  @Override
  public void received(ByteBuffer bytes) {
    try {
      while (bytes.hasRemaining() && result() == null) {
        int n = Math.min(bytes.remaining(), netIn.remaining());
        if (n == 0) {
          netIn = enlarged(netIn);
          continue;
        }
        netIn.put(bytes.slice(bytes.position(), n));
        bytes.position(bytes.position() + n);
        advance();
      }
      bytes.position(bytes.limit());
    } catch (SSLException | RuntimeException e) {
      failWith(e);
    }
  }

  @Override
  public void onEndOfStream() {
    peerClosed = true;
    if (busy) {
      // The bytes that arrived before the end are still unprocessed, so resume() handles the end
      // later.
      return;
    }
    if (innerBegun) {
      closeInner();
    } else if (tlsFailure == null) {
      tlsFailure = new ResponseEvaluation(false, "closed during the TLS handshake");
    }
  }

  @Override
  public @Nullable ResponseEvaluation resultOnTimeout() {
    return inner.resultOnTimeout();
  }

  @Override
  public @Nullable ResponseEvaluation resultOnError() {
    return inner.resultOnError();
  }

  @Override
  public void beforeClose() {
    if (options.compliant() && innerBegun && !busy) {
      engine.closeOutbound();
      try {
        boolean _ = wrap(NOTHING);
      } catch (SSLException _) {
        // A connection whose TLS has failed gets no close_notify.
      }
    }
  }

  @Override
  public ByteBuffer toSend() {
    if (!netOut.hasRemaining()) {
      netOut = NOTHING;
    }
    return netOut;
  }

  @Override
  public @Nullable ResponseEvaluation result() {
    ResponseEvaluation innerResult = inner.result();
    return innerResult != null ? innerResult : tlsFailure;
  }

  @Override
  public long bodyBytes() {
    return inner.bodyBytes();
  }

  @Override
  public long keptBytes() {
    return inner.keptBytes();
  }

  @Override
  public boolean hasBackgroundWork() {
    return busy;
  }

  @Override
  public boolean hasResponseStarted() {
    return inner.hasResponseStarted();
  }

  @Override
  public String describeExpected() {
    return innerBegun ? inner.describeExpected() : "TLS handshake";
  }

  /** Drives the engine until it needs data from the network, or has offloaded a task. */
  private void advance() throws SSLException {
    boolean goOn = !busy;
    while (goOn && result() == null) {
      goOn =
          switch (engine.getHandshakeStatus()) {
            case NEED_TASK -> {
              Runnable task = engine.getDelegatedTask();
              if (task != null && offload != null) {
                busy = true;
                offload.run(() -> unlessAbandoned(task), this::resume);
                yield false;
              }
              if (task != null) {
                task.run();
              }
              yield task != null;
            }
            case NEED_WRAP -> wrap(NOTHING);
            case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> unwrap();
            case FINISHED, NOT_HANDSHAKING -> {
              if (!innerBegun) {
                String wanted = options.protocol();
                if (!wanted.isEmpty() && !wanted.equals(engine.getApplicationProtocol())) {
                  tlsFailure =
                      new ResponseEvaluation(
                          false, "the server does not agree to " + wanted + " (ALPN)");
                  yield false;
                }
                innerBegun = true;
                if (options.session() != null) {
                  options.session().onHandshakeComplete(engine.getSession());
                }
                inner.begin();
              }
              yield inner.toSend().hasRemaining() ? wrap(inner.toSend()) : unwrap();
            }
          };
    }
  }

  private void unlessAbandoned(Runnable task) {
    try {
      if (!onAttemptEnded) {
        task.run();
      }
    } catch (RuntimeException | Error e) {
      thrown = e;
    }
  }

  private void advanceOrFail() {
    if (thrown != null) {
      failWith(thrown);
      return;
    }
    try {
      advance();
    } catch (SSLException | RuntimeException e) {
      failWith(e);
    }
  }

  private void resume() {
    busy = false;
    if (onAttemptEnded) {
      return;
    }
    advanceOrFail();
    if (peerClosed && !busy && result() == null) {
      onEndOfStream();
    }
    progressed.run();
  }

  private boolean wrap(ByteBuffer from) throws SSLException {
    if (netOut.capacity() == 0) {
      netOut = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    } else {
      netOut.compact();
    }
    SSLEngineResult result;
    try {
      result = engine.wrap(from, netOut);
    } finally {
      netOut.flip();
    }
    return switch (result.getStatus()) {
      case OK -> true;
      case BUFFER_OVERFLOW -> {
        var larger = ByteBuffer.allocate(netOut.capacity() * 2);
        netOut = larger.put(netOut).flip();
        yield true;
      }
      case BUFFER_UNDERFLOW, CLOSED -> false;
    };
  }

  private boolean unwrap() throws SSLException {
    netIn.flip();
    if (!innerBegun && isUnknownNameWarning(netIn)) {
      netIn.position(WARNING_RECORD_BYTES).compact();
      return true;
    }
    SSLEngineResult result;
    try {
      result = engine.unwrap(netIn, plain);
    } finally {
      netIn.compact();
    }
    return switch (result.getStatus()) {
      case OK -> {
        if (plain.position() > 0) {
          inner.received(plain.flip());
          plain.clear();
        }
        yield result.bytesConsumed() > 0
            || result.bytesProduced() > 0
            || result.getHandshakeStatus() != SSLEngineResult.HandshakeStatus.NOT_HANDSHAKING;
      }
      case BUFFER_OVERFLOW -> {
        int enough = engine.getSession().getApplicationBufferSize();
        plain = ByteBuffer.allocate(Math.max(enough, 2 * plain.capacity()));
        yield true;
      }
      case BUFFER_UNDERFLOW -> {
        if (!netIn.hasRemaining()) {
          netIn = enlarged(netIn);
        }
        yield false;
      }
      case CLOSED -> {
        closeInner();
        yield false;
      }
    };
  }

  /**
   * Returns whether the next record is the unencrypted warning unrecognized_name (RFC 6066 section
   * 3). The server goes on with its default certificate, but Java would abort the handshake.
   */
  private static boolean isUnknownNameWarning(ByteBuffer records) {
    // The record has the type "alert", any version, length 2, level "warning" and description 112.
    return records.remaining() >= WARNING_RECORD_BYTES
        && records.get(0) == 21
        && records.getInt(3) == 0x0002_01_70;
  }

  private void closeInner() {
    if (!innerClosed) {
      innerClosed = true;
      inner.onEndOfStream();
    }
  }

  private void failWith(Throwable e) {
    ResponseEvaluation enough = inner.resultOnError();
    tlsFailure =
        enough != null
            ? enough
            : new ResponseEvaluation(
                false, (innerBegun ? "TLS: " : "TLS handshake failed: ") + TlsError.reason(e));
  }

  /** Copies a buffer into one of twice the size; both are ready for writing. */
  private static ByteBuffer enlarged(ByteBuffer full) {
    return ByteBuffer.allocate(full.capacity() * 2).put(full.flip());
  }
}
