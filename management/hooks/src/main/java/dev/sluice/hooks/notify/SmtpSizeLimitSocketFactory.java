package dev.sluice.hooks.notify;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Creates SMTP sockets that fail after the mail server has sent 64 KiB, because the mail library
 * keeps an entire response in memory. {@link SmtpTransport} passes this factory to the library,
 * which requests only unconnected sockets.
 */
final class SmtpSizeLimitSocketFactory extends SocketFactory {
  /**
   * The limit of received bytes for one email. The responses normally total a few hundred bytes.
   */
  static final int MAX_RECEIVED_BYTES = 64 * 1024;

  private final @Nullable InetAddress sourceAddress;

  /**
   * Creates a factory.
   *
   * @param sourceAddress the address to bind sockets to, or null to let the kernel choose
   */
  SmtpSizeLimitSocketFactory(@Nullable InetAddress sourceAddress) {
    this.sourceAddress = sourceAddress;
  }

  @Override
  public Socket createSocket() throws IOException {
    Socket socket =
        new Socket() {
          @Override
          public InputStream getInputStream() throws IOException {
            return new LimitedInputStream(super.getInputStream());
          }
        };
    if (sourceAddress != null) {
      socket.bind(new InetSocketAddress(sourceAddress, 0));
    }
    return socket;
  }

  private static final class LimitedInputStream extends FilterInputStream {
    private int remainingBytes = MAX_RECEIVED_BYTES;

    LimitedInputStream(InputStream in) {
      super(in);
    }

    @Override
    public int read() throws IOException {
      return countAndCheckLimit(super.read(), 1);
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
      int n = super.read(into, from, length);
      return countAndCheckLimit(n, n);
    }

    private int countAndCheckLimit(int result, int bytes) throws IOException {
      remainingBytes -= Math.max(0, bytes);
      if (remainingBytes < 0) {
        throw new IOException(
            "the server's answers are still incomplete after " + MAX_RECEIVED_BYTES + " bytes");
      }
      return result;
    }
  }

  @Override
  public Socket createSocket(String host, int port) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress from, int fromPort) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(InetAddress host, int port) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress from, int fromPort) {
    throw new UnsupportedOperationException();
  }
}
