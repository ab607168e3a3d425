package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes a {@link ServerWithoutVip}. */
final class ServerWithoutVipFrame {
  /**
   * The frame type. The body has the service's port (16 bits), the length of an address (8 bits),
   * the VIP and the server's address. It belongs to the next {@code DIRECTOR}. 0.4.0 skips it.
   */
  static final int TYPE = 91;

  private static final int HEADER_BYTES = 3;

  private ServerWithoutVipFrame() {}

  static void write(int type, ServerWithoutVip one, FrameWriter out, byte... trailer)
      throws IOException {
    byte[] vip = one.service().address().getAddress();
    byte[] server = one.server().getAddress();
    out.beginFrame(type, HEADER_BYTES + vip.length + server.length + trailer.length)
        .putShort((short) one.service().port())
        .put((byte) vip.length)
        .put(vip)
        .put(server)
        .put(trailer);
  }

  /** Returns the server, or null if its addresses have an unknown length. */
  static @Nullable ServerWithoutVip read(ByteBuffer body) throws ProtocolException {
    int port = FrameReader.requireBytes(TYPE, body, HEADER_BYTES).getShort() & 0xffff;
    int length = body.get() & 0xff;
    InetAddress vip =
        FrameReader.readAddress(FrameReader.requireBytes(TYPE, body, 2 * length), length);
    InetAddress server = FrameReader.readAddress(body, length);
    return vip == null || server == null
        ? null
        : new ServerWithoutVip(new VirtualServer.Key(vip, port, Protocol.TCP), server);
  }
}
