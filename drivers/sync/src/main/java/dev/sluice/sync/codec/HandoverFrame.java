package dev.sluice.sync.codec;

import dev.sluice.sync.HandoverNotice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.Collectors;

/**
 * Encodes and decodes a {@link FrameFormat#HANDOVER} frame, which tells peers why a director is
 * moving VRRP instances, for example in a switchover. The body is a flag byte, a bitmap of virtual
 * router IDs, and the reason. The flag is 1 if the VIPs return to the sender of the frame, and 0 if
 * they move away from it.
 */
final class HandoverFrame {
  /** The size of the bitmap, which has one bit for each virtual_router_id. */
  private static final int ID_BYTES = 32;

  /** The number of bytes before the reason. */
  static final int HEADER_BYTES = 1 + ID_BYTES;

  private HandoverFrame() {}

  static void write(HandoverNotice notice, FrameWriter out) throws IOException {
    var ids = new BitSet();
    notice.routerIds().forEach(ids::set);
    byte[] reason = notice.reason().getBytes(StandardCharsets.UTF_8);
    out.beginFrame(FrameFormat.HANDOVER, HEADER_BYTES + reason.length)
        .put((byte) (notice.returning() ? 1 : 0))
        .put(Arrays.copyOf(ids.toByteArray(), ID_BYTES))
        .put(reason);
  }

  static HandoverNotice read(ByteBuffer body) {
    boolean returning = (body.get() & 1) != 0;
    byte[] ids = new byte[ID_BYTES];
    body.get(ids);
    return new HandoverNotice(
        FrameReader.readSanitizedLine(body, HandoverNotice.MAX_REASON_CHARS),
        returning,
        BitSet.valueOf(ids).stream().boxed().collect(Collectors.toSet()));
  }
}
