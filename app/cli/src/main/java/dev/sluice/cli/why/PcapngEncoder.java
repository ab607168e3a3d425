package dev.sluice.cli.why;

import dev.sluice.api.trace.CaptureAnswer;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.linux.ObjectNames;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;

/**
 * Encodes captured frames as the blocks of a pcapng file (draft-ietf-opsawg-pcapng, section 4).
 * Each network device gets an interface block, and each packet's comment holds the data plane's
 * verdict. {@link PcapCaptureRunner} adds frames and drains the encoded bytes with {@link #drain},
 * on one thread.
 */
final class PcapngEncoder {
  private static final int SECTION_HEADER_BLOCK = 0x0a0d0d0a;
  private static final int INTERFACE_BLOCK = 1;
  private static final int ENHANCED_PACKET_BLOCK = 6;
  private static final int BYTE_ORDER_MAGIC = 0x1a2b3c4d;
  private static final short LINKTYPE_ETHERNET = 1;

  private static final int OPTION_COMMENT = 1;
  private static final int OPTION_INTERFACE_NAME = 2;
  private static final int OPTION_APPLICATION = 4;
  private static final int OPTION_TIME_RESOLUTION = 9;
  private static final byte NANOSECONDS = 9;

  private final Map<String, Integer> interfaces = new HashMap<>();
  private final ByteArrayOutputStream pending = new ByteArrayOutputStream();

  /** Starts a file with its section header block. */
  PcapngEncoder() {
    // The header has the format version 1.0, and -1 for a section of unknown length.
    ByteBuffer head =
        ByteBuffer.allocate(16)
            .putInt(BYTE_ORDER_MAGIC)
            .putShort((short) 1)
            .putShort((short) 0)
            .putLong(-1);
    block(SECTION_HEADER_BLOCK, head.array(), option(OPTION_APPLICATION, utf8("sluice trace")));
    // Declare one interface up front, because libpcap refuses a file without any, which an empty
    // capture would be.
    int _ = interfaceId("any");
  }

  void add(CaptureAnswer.Frame frame) {
    byte[] data = Base64.getDecoder().decode(frame.data());
    ByteBuffer head =
        ByteBuffer.allocate(20 + padded(data.length))
            .putInt(interfaceId(frame.packet().device()))
            .putLong(frame.nanos())
            .putInt(data.length)
            .putInt(frame.length())
            .put(data);
    block(
        ENHANCED_PACKET_BLOCK, head.array(), option(OPTION_COMMENT, utf8(comment(frame.packet()))));
  }

  /**
   * Returns and clears the bytes that were encoded since the last call. They always form complete
   * blocks.
   */
  byte[] drain() {
    byte[] bytes = pending.toByteArray();
    pending.reset();
    return bytes;
  }

  private static String comment(TraceAnswer.Packet p) {
    return p.verdict()
        + (p.service() == null
            ? ""
            : ", service " + ObjectNames.label(p.serviceName(), p.service()))
        + (p.server() == null ? "" : ", server " + ObjectNames.label(p.serverName(), p.server()));
  }

  private int interfaceId(String device) {
    Integer known = interfaces.get(device);
    if (known != null) {
      return known;
    }
    // The snapshot length stays 0, which means no limit.
    ByteBuffer head = ByteBuffer.allocate(8).putShort(LINKTYPE_ETHERNET);
    block(
        INTERFACE_BLOCK,
        head.array(),
        option(OPTION_INTERFACE_NAME, utf8(device)),
        option(OPTION_TIME_RESOLUTION, new byte[] {NANOSECONDS}));
    interfaces.put(device, interfaces.size());
    return interfaces.size() - 1;
  }

  private void block(int type, byte[] head, byte[]... options) {
    // The 16 bytes are the block type, the two length fields, and the end-of-options marker.
    int length = 16 + head.length + Arrays.stream(options).mapToInt(option -> option.length).sum();
    ByteBuffer block = ByteBuffer.allocate(length).putInt(type).putInt(length).put(head);
    Arrays.stream(options).forEach(block::put);
    pending.writeBytes(block.putInt(0).putInt(length).array());
  }

  private static byte[] option(int code, byte[] value) {
    return ByteBuffer.allocate(4 + padded(value.length))
        .putShort((short) code)
        .putShort((short) value.length)
        .put(value)
        .array();
  }

  private static int padded(int length) {
    return (length + 3) & ~3;
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
