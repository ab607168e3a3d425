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
 * The blocks of a pcapng file (draft-ietf-opsawg-pcapng, section 4): an interface for each device,
 * and the verdict as each packet's comment.
 */
final class Pcapng {
  private static final int SECTION = 0x0a0d0d0a;
  private static final int INTERFACE = 1;
  private static final int PACKET = 6;
  private static final int BYTE_ORDER = 0x1a2b3c4d;
  private static final short ETHERNET = 1;

  private static final int COMMENT = 1;
  private static final int INTERFACE_NAME = 2;
  private static final int APPLICATION = 4;
  private static final int TIME_RESOLUTION = 9;
  private static final byte NANOSECONDS = 9;

  private final Map<String, Integer> interfaces = new HashMap<>();
  private final ByteArrayOutputStream pending = new ByteArrayOutputStream();

  /** Begins a file. */
  Pcapng() {
    // Version 1.0, and a section of unknown length.
    ByteBuffer head =
        ByteBuffer.allocate(16)
            .putInt(BYTE_ORDER)
            .putShort((short) 1)
            .putShort((short) 0)
            .putLong(-1);
    block(SECTION, head.array(), option(APPLICATION, utf8("sluice trace")));
    // libpcap refuses a file without an interface, as one without packets would be.
    int _ = number("any");
  }

  void add(CaptureAnswer.Frame frame) {
    byte[] data = Base64.getDecoder().decode(frame.data());
    ByteBuffer head =
        ByteBuffer.allocate(20 + padded(data.length))
            .putInt(number(frame.packet().device()))
            .putLong(frame.nanos())
            .putInt(data.length)
            .putInt(frame.length())
            .put(data);
    block(PACKET, head.array(), option(COMMENT, utf8(comment(frame.packet()))));
  }

  /** The whole blocks since the last call. */
  byte[] take() {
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

  private int number(String device) {
    Integer known = interfaces.get(device);
    if (known != null) {
      return known;
    }
    // A snapshot length of 0 promises no limit.
    ByteBuffer head = ByteBuffer.allocate(8).putShort(ETHERNET);
    block(
        INTERFACE,
        head.array(),
        option(INTERFACE_NAME, utf8(device)),
        option(TIME_RESOLUTION, new byte[] {NANOSECONDS}));
    interfaces.put(device, interfaces.size());
    return interfaces.size() - 1;
  }

  private void block(int type, byte[] head, byte[]... options) {
    // The type, the length twice, and the zeros that end the options.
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
