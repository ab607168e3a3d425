package dev.sluice.sync.codec;

import dev.sluice.sync.HandoverNotice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.Collectors;

/** The body of {@link FrameFormat#HANDOVER}. */
final class HandoverFrame {
  /** A bit for each virtual_router_id. */
  private static final int ID_BYTES = 32;

  /** The bytes before the reason. */
  static final int HEAD = 1 + ID_BYTES;

  private HandoverFrame() {}

  static void write(HandoverNotice notice, FrameWriter to) throws IOException {
    var ids = new BitSet();
    notice.routerIds().forEach(ids::set);
    byte[] reason = notice.reason().getBytes(StandardCharsets.UTF_8);
    to.begin(FrameFormat.HANDOVER, HEAD + reason.length)
        .put((byte) (notice.returning() ? 1 : 0))
        .put(Arrays.copyOf(ids.toByteArray(), ID_BYTES))
        .put(reason);
  }

  static HandoverNotice read(ByteBuffer body) {
    boolean returning = (body.get() & 1) != 0;
    byte[] ids = new byte[ID_BYTES];
    body.get(ids);
    return new HandoverNotice(
        FrameReader.oneLine(body, HandoverNotice.MAX_REASON),
        returning,
        BitSet.valueOf(ids).stream().boxed().collect(Collectors.toSet()));
  }
}
