package dev.sluice.sync.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.sync.codec.FrameWriter;
import dev.sluice.sync.codec.SyncMessage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class CongestedLinkTest {
  /** Delivers a byte at a time, and is never silent. */
  private static final class Trickle extends Socket {
    private final byte[] bytes;

    Trickle(byte[] bytes) {
      this.bytes = bytes;
    }

    @Override
    public InputStream getInputStream() {
      return new ByteArrayInputStream(bytes) {
        @Override
        public synchronized int read(byte[] into, int at, int most) {
          return super.read(into, at, 1);
        }
      };
    }

    @Override
    public OutputStream getOutputStream() {
      return OutputStream.nullOutputStream();
    }
  }

  @Test
  void aMessageMayTakeLongerThanTheIdleTimeout() throws IOException {
    var sent = new SyncMessage.Round(1, 2, 3);
    var bytes = new ByteArrayOutputStream();
    var writer = new FrameWriter(bytes);
    writer.write(sent);
    writer.flush();

    try (var socket = new Trickle(bytes.toByteArray())) {
      assertThat(new PeerLink(socket, socket).readWithIdleTimeout(1)).isEqualTo(sent);
    }
  }
}
