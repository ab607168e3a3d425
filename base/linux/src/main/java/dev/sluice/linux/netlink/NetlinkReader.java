package dev.sluice.linux.netlink;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_SHORT_UNALIGNED;

import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/**
 * A reusable cursor that parses a netlink datagram in place. {@link #next} moves to the next
 * message. Within a message, {@link #attributes} and {@link #nextAttribute} iterate over the
 * attributes, and {@link #enter} and {@link #leave} descend into nested ones. A message or
 * attribute that extends beyond the received bytes ends the iteration. A reader belongs to the
 * thread that reads the socket.
 */
public final class NetlinkReader {
  public static final int HEADER = (int) RtnetlinkConstants.NLMSGHDR.byteSize();
  private static final int ATTRIBUTE = (int) RtnetlinkConstants.RTATTR.byteSize();
  private static final long TYPE =
      RtnetlinkConstants.NLMSGHDR.byteOffset(groupElement("nlmsg_type"));
  private static final long FLAGS =
      RtnetlinkConstants.NLMSGHDR.byteOffset(groupElement("nlmsg_flags"));
  private static final long SEQUENCE =
      RtnetlinkConstants.NLMSGHDR.byteOffset(groupElement("nlmsg_seq"));

  /**
   * Masks out the flags NLA_F_NESTED and NLA_F_NET_BYTEORDER, which share a field with the
   * attribute type.
   */
  private static final int TYPE_MASK = 0x3fff;

  private MemorySegment data = MemorySegment.NULL;
  private int received;
  private int message;
  private int messageEnd;
  private int nextMessage;
  private int attribute;
  private int attributeEnd;
  private int nextAttribute;
  private int attributesEnd;

  /** A reader at the end of an empty datagram. */
  public NetlinkReader() {}

  /** Resets the reader to the start of a datagram. */
  public NetlinkReader over(MemorySegment datagram, int length) {
    data = datagram;
    received = length;
    nextMessage = 0;
    return this;
  }

  /** Moves to the next message. */
  public boolean next() {
    if (nextMessage + HEADER > received) {
      return false;
    }
    int length = data.get(JAVA_INT_UNALIGNED, nextMessage);
    if (length < HEADER || length > received - nextMessage) {
      return false;
    }
    message = nextMessage;
    messageEnd = message + length;
    nextMessage = align(messageEnd);
    nextAttribute = messageEnd;
    attributesEnd = messageEnd;
    return true;
  }

  int type() {
    return data.get(JAVA_SHORT_UNALIGNED, message + TYPE) & 0xffff;
  }

  int flags() {
    return data.get(JAVA_SHORT_UNALIGNED, message + FLAGS) & 0xffff;
  }

  int sequence() {
    return data.get(JAVA_INT_UNALIGNED, message + SEQUENCE);
  }

  /** Returns the number of bytes after the current message's header. */
  int payload() {
    return messageEnd - message - HEADER;
  }

  /** A byte of the payload. */
  int u8(long offset) {
    return data.get(JAVA_BYTE, message + HEADER + offset) & 0xff;
  }

  int u16(long offset) {
    return data.get(JAVA_SHORT_UNALIGNED, message + HEADER + offset) & 0xffff;
  }

  int u32(long offset) {
    return data.get(JAVA_INT_UNALIGNED, message + HEADER + offset);
  }

  /** Starts to iterate over the attributes that follow a fixed header of this many bytes. */
  public void attributes(long fixedHeader) {
    nextAttribute = message + HEADER + align((int) fixedHeader);
    attributesEnd = messageEnd;
  }

  /** Moves to the next attribute. */
  public boolean nextAttribute() {
    if (nextAttribute + ATTRIBUTE > attributesEnd) {
      return false;
    }
    int length = data.get(JAVA_SHORT_UNALIGNED, nextAttribute) & 0xffff;
    if (length < ATTRIBUTE || length > attributesEnd - nextAttribute) {
      return false;
    }
    attribute = nextAttribute;
    attributeEnd = attribute + length;
    nextAttribute = align(attributeEnd);
    return true;
  }

  public int attributeType() {
    return data.get(JAVA_SHORT_UNALIGNED, attribute + 2L) & TYPE_MASK;
  }

  /** Bytes of the attribute's value. */
  int attributeLength() {
    return attributeEnd - attribute - ATTRIBUTE;
  }

  /** Returns the first four bytes of the attribute's value, or 0 if the value is shorter. */
  public int attributeU32() {
    return attributeU32(0);
  }

  public int attributeU32(int offset) {
    return attributeLength() < offset + 4
        ? 0
        : data.get(JAVA_INT_UNALIGNED, attribute + ATTRIBUTE + (long) offset);
  }

  /** Returns the first two bytes of the attribute's value, or 0 if the value is shorter. */
  public int attributeU16() {
    return attributeLength() < 2
        ? 0
        : data.get(JAVA_SHORT_UNALIGNED, attribute + (long) ATTRIBUTE) & 0xffff;
  }

  /** Returns the first eight bytes of the attribute's value, or 0 if the value is shorter. */
  public long attributeU64() {
    return attributeLength() < 8 ? 0 : data.get(JAVA_LONG_UNALIGNED, attribute + (long) ATTRIBUTE);
  }

  public int attributeU8(int offset) {
    return attributeLength() <= offset
        ? 0
        : data.get(JAVA_BYTE, attribute + ATTRIBUTE + (long) offset) & 0xff;
  }

  public byte[] attributeBytes() {
    return attributeBytes(0);
  }

  byte[] attributeBytes(int from) {
    byte[] value = new byte[Math.max(0, attributeLength() - from)];
    MemorySegment.copy(
        data, JAVA_BYTE, attribute + ATTRIBUTE + (long) from, value, 0, value.length);
    return value;
  }

  /** The value up to its NUL. */
  public String attributeString() {
    byte[] value = attributeBytes();
    int length = 0;
    while (length < value.length && value[length] != 0) {
      length++;
    }
    return new String(value, 0, length, StandardCharsets.UTF_8);
  }

  /**
   * Starts to iterate over the attributes that are nested in the current one, after a fixed header
   * of {@code fixedPart} bytes. Returns a token; pass it to {@link #leave} to continue after the
   * current attribute.
   */
  public long enter(int fixedPart) {
    long outerPosition = (long) nextAttribute << 32 | attributesEnd;
    nextAttribute = attribute + ATTRIBUTE + fixedPart;
    attributesEnd = attributeEnd;
    return outerPosition;
  }

  /** A saved position in the iteration over attributes. */
  record Position(int attribute, int attributeEnd, int nextAttribute, int attributesEnd) {}

  /** The present position, for {@link #restore}. */
  Position position() {
    return new Position(attribute, attributeEnd, nextAttribute, attributesEnd);
  }

  /** Starts to iterate over the attributes in a byte range of the current attribute's value. */
  void enterPart(int from, int to) {
    int value = attribute + ATTRIBUTE;
    attributesEnd = Math.min(attributeEnd, value + to);
    nextAttribute = value + from;
  }

  void restore(Position position) {
    attribute = position.attribute;
    attributeEnd = position.attributeEnd;
    nextAttribute = position.nextAttribute;
    attributesEnd = position.attributesEnd;
  }

  /**
   * Limits the nested iteration to the first {@code bytes} bytes of the current attribute's value.
   */
  void enterUpTo(int bytes) {
    attributesEnd = Math.min(attributesEnd, attribute + ATTRIBUTE + bytes);
  }

  public void leave(long outerPosition) {
    nextAttribute = (int) (outerPosition >>> 32);
    attributesEnd = (int) outerPosition;
  }

  private static int align(int length) {
    return (length + 3) & ~3;
  }
}
