package dev.sluice.check.conversation;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The protocol of {@code PING_CHECK}: sends an ICMP echo request, and passes on the matching reply
 * (RFC 792, RFC 4443 section 4). The kernel fills in the identifier and checksum, and delivers only
 * replies with our identifier.
 */
public final class PingCheckProtocol implements DatagramCheckProtocol {
  private static final int DATA_BYTES = 56; // The same payload size as ping(8).

  private final int requestType;
  private final int replyType;
  private final short sequence;

  public PingCheckProtocol(boolean ipv6, int sequence) {
    this.requestType = ipv6 ? 128 : 8;
    this.replyType = ipv6 ? 129 : 0;
    this.sequence = (short) sequence;
  }

  @Override
  public byte[] request() {
    return ByteBuffer.allocate(8 + DATA_BYTES)
        .put((byte) requestType)
        .putShort(6, sequence)
        .array();
  }

  @Override
  public @Nullable ResponseEvaluation received(byte[] datagram) {
    if (datagram.length < 8
        || (datagram[0] & 0xff) != replyType
        || ByteBuffer.wrap(datagram).getShort(6) != sequence) {
      return null;
    }
    return new ResponseEvaluation(true, "echo reply");
  }

  @Override
  public ResponseEvaluation resultOnTimeout(String waited) {
    return new ResponseEvaluation(false, "no echo reply within " + waited);
  }
}
