package dev.sluice.config.pem;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;

/**
 * A minimal reader and writer for ASN.1 DER (X.690, chapter 8), which {@link PrivateKeyParser} uses
 * to convert private keys. An instance is one element, with a cursor over the elements nested in
 * it. Malformed input causes an unchecked exception.
 */
final class DerElement {
  static final int SEQUENCE = 0x30;
  static final int OCTETS = 0x04;

  private final int tag;
  private final ByteBuffer contents;

  private DerElement(int tag, ByteBuffer contents) {
    this.tag = tag;
    this.contents = contents;
  }

  /** Parses the first element in these bytes. */
  static DerElement of(byte[] der) {
    return new DerElement(0, ByteBuffer.wrap(der)).next();
  }

  int tag() {
    return tag;
  }

  /** Returns a new cursor over the nested elements, positioned at the first one. */
  DerElement children() {
    return new DerElement(tag, contents.slice());
  }

  boolean hasNext() {
    return contents.hasRemaining();
  }

  /** Reads the next nested element. */
  DerElement next() {
    int next = contents.get() & 0xff;
    int length = contents.get() & 0xff;
    // Long form: the low seven bits give the number of length bytes that follow.
    if (length > 0x80) {
      int bytes = length & 0x7f;
      length = 0;
      for (int i = 0; i < bytes; i++) {
        length = (length << 8) | (contents.get() & 0xff);
      }
    }
    ByteBuffer value = contents.slice(contents.position(), length);
    contents.position(contents.position() + length);
    return new DerElement(next, value);
  }

  /** Skips ahead to the next nested element with this tag, and returns it. */
  DerElement find(int wanted) {
    DerElement element = next();
    while (element.tag != wanted) {
      element = next();
    }
    return element;
  }

  byte[] bytes() {
    byte[] all = new byte[contents.remaining()];
    contents.duplicate().get(all);
    return all;
  }

  int intValue() {
    return new BigInteger(bytes()).intValueExact();
  }

  /** Decodes this element as an object identifier in dotted notation. */
  String oid() {
    var text = new StringBuilder();
    long number = 0;
    for (byte b : bytes()) {
      number = (number << 7) | (b & 0x7f);
      if (b >= 0) {
        if (text.isEmpty()) {
          long first = Math.min(2, number / 40);
          text.append(first).append('.').append(number - 40 * first);
        } else {
          text.append('.').append(number);
        }
        number = 0;
      }
    }
    return text.toString();
  }

  /** Encodes an element with this tag and the concatenated contents. */
  static byte[] encode(int tag, byte[]... contents) {
    var body = new ByteArrayOutputStream();
    for (byte[] part : contents) {
      body.writeBytes(part);
    }
    var all = new ByteArrayOutputStream();
    all.write(tag);
    int length = body.size();
    if (length >= 0x100) {
      all.write(0x82);
      all.write(length >> 8);
    } else if (length >= 0x80) {
      all.write(0x81);
    }
    all.write(length);
    all.writeBytes(body.toByteArray());
    return all.toByteArray();
  }
}
