package dev.sluice.api.control;

import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A command's connection. A daemon that works may take its time to answer; one whose process stands
 * still is waited for no longer than three seconds.
 */
final class DaemonSocket extends InputStream {
  /** Between two looks; more than the second after which the daemon always does something. */
  private static final long LOOK_MILLIS = 1_500;

  private final SocketChannel channel;
  private final Path pidFile;

  /** Counted down when nobody is to look any more. */
  private final CountDownLatch over = new CountDownLatch(1);

  /** Odd while we wait for the daemon. */
  private final AtomicInteger waits = new AtomicInteger();

  private volatile @Nullable StuckDaemon standstill;

  /** The daemon's process stands still. */
  static final class StuckDaemonException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient StuckDaemon what;

    private StuckDaemonException(StuckDaemon what) {
      super(what.sentence());
      this.what = what;
    }

    StuckDaemon what() {
      return what;
    }
  }

  private DaemonSocket(SocketChannel channel, Path pidFile) {
    this.channel = channel;
    this.pidFile = pidFile;
  }

  /**
   * Connects.
   *
   * @param pidFile names the daemon's process
   */
  static DaemonSocket open(Path socket, Path pidFile) throws IOException {
    var connection = new DaemonSocket(SocketChannel.open(StandardProtocolFamily.UNIX), pidFile);
    connection.new Watch().start();
    try {
      connection.waits.incrementAndGet();
      connection.channel.connect(UnixDomainSocketAddress.of(socket));
      connection.waits.incrementAndGet();
      return connection;
    } catch (IOException e) {
      connection.close();
      throw connection.reason(e);
    }
  }

  /** Looks at the daemon's process while we wait for it. */
  private final class Watch extends Thread {
    Watch() {
      super("sluice-patience");
      setDaemon(true);
    }

    @Override
    public void run() {
      int last = 0;
      StuckDaemon.Look before = null;
      try {
        while (!over.await(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
          int now = waits.get();
          StuckDaemon.Look seen = now % 2 == 0 ? null : StuckDaemon.Look.at(pidFile);
          if (seen != null && before != null && now == last) {
            standstill = seen.since(before);
            if (standstill != null) {
              channel.close();
              return;
            }
          }
          last = now;
          before = seen;
        }
      } catch (InterruptedException | IOException e) {
        // Nobody waits any more.
      }
    }
  }

  /** The exception to throw instead: we may have closed the channel ourselves. */
  private IOException reason(IOException e) {
    StuckDaemon found = standstill;
    return found == null ? e : new StuckDaemonException(found);
  }

  void write(ByteBuffer bytes) throws IOException {
    waits.incrementAndGet();
    try {
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
    } catch (IOException e) {
      throw reason(e);
    } finally {
      waits.incrementAndGet();
    }
  }

  @Override
  public int read(byte[] to, int from, int length) throws IOException {
    waits.incrementAndGet();
    try {
      return channel.read(ByteBuffer.wrap(to, from, length));
    } catch (IOException e) {
      throw reason(e);
    } finally {
      waits.incrementAndGet();
    }
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  /** From now on it is waited for as long as it takes. */
  void waitOn() {
    over.countDown();
  }

  @Override
  public void close() throws IOException {
    over.countDown();
    channel.close();
  }
}
