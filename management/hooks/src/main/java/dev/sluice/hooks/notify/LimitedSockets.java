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
 * Makes sockets to mail servers that limit the answers' length, because the mail library keeps a
 * whole answer in memory. It asks for unconnected ones only.
 */
final class LimitedSockets extends SocketFactory {
  /** Limit of bytes for one mail; the answers to it are some hundred bytes long. */
  static final int MOST = 64 * 1024;

  private final @Nullable InetAddress own;

  /**
   * Creates a factory of bound sockets.
   *
   * @param own their source address; null: the kernel chooses
   */
  LimitedSockets(@Nullable InetAddress own) {
    this.own = own;
  }

  @Override
  public Socket createSocket() throws IOException {
    Socket socket =
        new Socket() {
          @Override
          public InputStream getInputStream() throws IOException {
            return new Brief(super.getInputStream());
          }
        };
    if (own != null) {
      socket.bind(new InetSocketAddress(own, 0));
    }
    return socket;
  }

  private static final class Brief extends FilterInputStream {
    private int left = MOST;

    Brief(InputStream in) {
      super(in);
    }

    @Override
    public int read() throws IOException {
      return counted(super.read(), 1);
    }

    @Override
    public int read(byte[] into, int from, int most) throws IOException {
      int n = super.read(into, from, most);
      return counted(n, n);
    }

    private int counted(int result, int bytes) throws IOException {
      left -= Math.max(0, bytes);
      if (left < 0) {
        throw new IOException("the server's answers are still incomplete after " + MOST + " bytes");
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
