package dev.sluice.config.pem;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;

/**
 * Elements of DER (X.690, chapter 8): tag, length, contents. Whatever does not fit throws an
 * unchecked exception.
 */
final class Der {
  static final int SEQUENCE = 0x30;
  static final int OCTETS = 0x04;

  private final int tag;
  private final ByteBuffer contents;

  private Der(int tag, ByteBuffer contents) {
    this.tag = tag;
    this.contents = contents;
  }

  /** What these bytes are, read as a row of elements. */
  static Der of(byte[] der) {
    return new Der(0, ByteBuffer.wrap(der)).next();
  }

  int tag() {
    return tag;
  }

  /** This element, to read the ones inside it from the first on. */
  Der inside() {
    return new Der(tag, contents.slice());
  }

  boolean hasNext() {
    return contents.hasRemaining();
  }

  /** The next element inside. */
  Der next() {
    int next = contents.get() & 0xff;
    int length = contents.get() & 0xff;
    if (length > 0x80) {
      int bytes = length & 0x7f;
      length = 0;
      for (int i = 0; i < bytes; i++) {
        length = (length << 8) | (contents.get() & 0xff);
      }
    }
    ByteBuffer value = contents.slice(contents.position(), length);
    contents.position(contents.position() + length);
    return new Der(next, value);
  }

  /** The next element inside that has this tag. */
  Der find(int wanted) {
    Der element = next();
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

  int number() {
    return new BigInteger(bytes()).intValueExact();
  }

  /** An object identifier, with dots. */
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

  /** The bytes of an element. */
  static byte[] element(int tag, byte[]... contents) {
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
