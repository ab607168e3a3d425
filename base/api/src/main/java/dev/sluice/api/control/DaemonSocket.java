package dev.sluice.api.control;

import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.NotYetConnectedException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A command's blocking connection to the control socket, with a watchdog instead of a fixed
 * timeout. A busy daemon may take as long as it needs, but a command must not hang on a daemon
 * whose process is stopped or frozen.
 *
 * <p>While the caller is blocked in connect, read or write, a watchdog thread samples the daemon's
 * threads in {@code /proc}. If two consecutive samples show that the process is stuck (see {@link
 * StuckDaemon}), which takes about three seconds, the watchdog cancels the request and closes the
 * channel. The blocked call then throws a {@link StuckDaemonException}.
 */
final class DaemonSocket extends InputStream {
  /**
   * The interval between two samples. It exceeds one second, within which a running daemon always
   * does some work.
   */
  private static final long POLL_INTERVAL_MILLIS = 1_500;

  private final SocketChannel channel;
  private final Path pidFile;

  /** Counted down to stop the watchdog. */
  private final CountDownLatch watchdogStop = new CountDownLatch(1);

  /**
   * Incremented before and after each blocking call. An odd value means that the caller is blocked,
   * and an unchanged odd value that it is still blocked in the same call.
   */
  private final AtomicInteger ioSequence = new AtomicInteger();

  private volatile @Nullable StuckDaemon stuckDaemon;

  /** Thrown when the daemon's process is not running, so that no response can be expected. */
  static final class StuckDaemonException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient StuckDaemon diagnosis;

    private StuckDaemonException(StuckDaemon what) {
      super(what.sentence());
      this.diagnosis = what;
    }

    StuckDaemon diagnosis() {
      return diagnosis;
    }
  }

  private DaemonSocket(SocketChannel channel, Path pidFile) {
    this.channel = channel;
    this.pidFile = pidFile;
  }

  /**
   * Connects to the socket and starts the watchdog.
   *
   * @param pidFile the file with the ID of the daemon's process, which the watchdog samples
   */
  static DaemonSocket open(Path socket, Path pidFile) throws IOException {
    var connection = new DaemonSocket(SocketChannel.open(StandardProtocolFamily.UNIX), pidFile);
    connection.new Watchdog().start();
    try {
      connection.ioSequence.incrementAndGet();
      connection.channel.connect(UnixDomainSocketAddress.of(socket));
      connection.ioSequence.incrementAndGet();
      return connection;
    } catch (IOException e) {
      connection.close();
      throw connection.translateError(e);
    }
  }

  /**
   * Samples the daemon's process while the caller is blocked, and closes the channel if the process
   * is stuck.
   */
  private final class Watchdog extends Thread {
    Watchdog() {
      super("sluice-patience");
      setDaemon(true);
    }

    @Override
    public void run() {
      int last = 0;
      StuckDaemon.Sample before = null;
      try {
        while (!watchdogStop.await(POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
          int sequence = ioSequence.get();
          StuckDaemon.Sample seen = sequence % 2 == 0 ? null : StuckDaemon.Sample.at(pidFile);
          if (seen != null && before != null && sequence == last) {
            stuckDaemon = seen.since(before);
            if (stuckDaemon != null) {
              cancelRequest();
              channel.close();
              return;
            }
          }
          last = sequence;
          before = seen;
        }
      } catch (InterruptedException | IOException e) {
        // The watchdog was interrupted or could not close the channel, and has nothing more to do.
      }
    }
  }

  /**
   * Keeps the daemon from executing the request when it resumes. The write has its own thread,
   * because it blocks if the socket's buffer is full. The request is then incomplete anyway.
   */
  private void cancelRequest() throws InterruptedException {
    Runnable write =
        () -> {
          try {
            int _ = channel.write(ByteBuffer.wrap(new byte[] {RequestInputStream.CANCEL}));
          } catch (IOException | NotYetConnectedException _) {
            // The daemon has no request to cancel.
          }
        };
    boolean _ = Thread.ofPlatform().daemon().start(write).join(Duration.ofSeconds(1));
  }

  /**
   * Returns a {@link StuckDaemonException} if the watchdog caused the error by closing the channel,
   * and otherwise the error itself.
   */
  private IOException translateError(IOException e) {
    StuckDaemon found = stuckDaemon;
    return found == null ? e : new StuckDaemonException(found);
  }

  void write(ByteBuffer bytes) throws IOException {
    ioSequence.incrementAndGet();
    try {
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
    } catch (IOException e) {
      throw translateError(e);
    } finally {
      ioSequence.incrementAndGet();
    }
  }

  @Override
  public int read(byte[] to, int from, int length) throws IOException {
    ioSequence.incrementAndGet();
    try {
      return channel.read(ByteBuffer.wrap(to, from, length));
    } catch (IOException e) {
      throw translateError(e);
    } finally {
      ioSequence.incrementAndGet();
    }
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  /** Stops the watchdog, so that later calls block for as long as it takes. */
  void stopWatchdog() {
    watchdogStop.countDown();
  }

  @Override
  public void close() throws IOException {
    watchdogStop.countDown();
    channel.close();
  }
}
