package dev.sluice.check.protocol;

import dev.sluice.linux.LosslessUtf8;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A minimal codec of HPACK, the header compression of HTTP/2 (RFC 7541). It supports literals, the
 * static table and Huffman decoding. It needs no dynamic table, because {@link Http2Conversation}
 * sets that table's size to 0.
 */
final class HpackCodec {
  private HpackCodec() {}

  /** An HTTP/2 header, whose name is in lowercase. */
  record Header(String name, String value) {}

  /** Thrown if a header block cannot be decoded. */
  static final class BadBlock extends Exception {
    private static final long serialVersionUID = 1;

    BadBlock(String what) {
      super(what);
    }
  }

  /**
   * The static table of RFC 7541 appendix A, starting at index 1. An entry with only a name has an
   * empty value.
   */
  private static final Header[] STATIC_TABLE =
      """
      :authority
      :method GET
      :method POST
      :path /
      :path /index.html
      :scheme http
      :scheme https
      :status 200
      :status 204
      :status 206
      :status 304
      :status 400
      :status 404
      :status 500
      accept-charset
      accept-encoding gzip, deflate
      accept-language
      accept-ranges
      accept
      access-control-allow-origin
      age
      allow
      authorization
      cache-control
      content-disposition
      content-encoding
      content-language
      content-length
      content-location
      content-range
      content-type
      cookie
      date
      etag
      expect
      expires
      from
      host
      if-match
      if-modified-since
      if-none-match
      if-range
      if-unmodified-since
      last-modified
      link
      location
      max-forwards
      proxy-authenticate
      proxy-authorization
      range
      referer
      refresh
      retry-after
      server
      set-cookie
      strict-transport-security
      transfer-encoding
      user-agent
      vary
      via
      www-authenticate
      """
          .lines()
          .map(line -> line.split(" ", 2))
          .map(words -> new Header(words[0], words.length == 1 ? "" : words[1]))
          .toArray(Header[]::new);

  /**
   * The Huffman code lengths of RFC 7541 appendix B, one letter for each symbol: 'a' means 5 bits,
   * 'b' 6 bits, and so on. The last symbol is the end of string. The code is canonical, so the
   * lengths define it.
   */
  private static final String LENGTHS =
      "isxxxxxxxtzxxzxxxxxxxxzxxxxxxxxxbffhibdgffdgdbbbaaabbbbbbbcdkbhfibccccccccccccccccccccccdcdioijbka"
          + "bababbbaccbbbabcbaabccccckgjixprpprrrsrssssststtrstssssqrsrsstrqprrssqsrrtqrssqqrqsrssprrrsrrs"
          + "vvporsruvvvwwvtuoqvwwvwtqqvvxwwwptpqrqqsrruuttvsvwvvwwwwwxwwwwwvz";

  private static final int MAX_CODE_BITS = 30;
  private static final int END = 256;

  /**
   * For each code length, the first Huffman code. The next two arrays have that code's index in
   * {@link #SYMBOLS}, and the number of codes of that length.
   */
  private static final int[] FIRST_CODE = new int[MAX_CODE_BITS + 2];

  private static final int[] FIRST_INDEX = new int[MAX_CODE_BITS + 2];
  private static final int[] COUNT = new int[MAX_CODE_BITS + 2];
  private static final int[] SYMBOLS = new int[LENGTHS.length()];

  static {
    int code = 0;
    int index = 0;
    for (int length = 5; length <= MAX_CODE_BITS; length++) {
      FIRST_CODE[length] = code;
      FIRST_INDEX[length] = index;
      for (int symbol = 0; symbol < LENGTHS.length(); symbol++) {
        if (LENGTHS.charAt(symbol) - 'a' + 5 == length) {
          SYMBOLS[index++] = symbol;
          COUNT[length]++;
        }
      }
      code = (code + COUNT[length]) << 1;
    }
  }

  /** Encodes headers as literals, without indexing and without Huffman coding. */
  static byte[] encode(List<Header> headers) {
    var out = new ByteArrayOutputStream();
    for (Header h : headers) {
      out.write(0);
      string(out, h.name());
      string(out, h.value());
    }
    return out.toByteArray();
  }

  private static void string(ByteArrayOutputStream out, String text) {
    byte[] bytes = LosslessUtf8.bytes(text);
    int length = bytes.length;
    if (length < 127) {
      out.write(length);
    } else {
      out.write(127);
      length -= 127;
      for (; length >= 128; length >>= 7) {
        out.write((length & 127) | 128);
      }
      out.write(length);
    }
    out.writeBytes(bytes);
  }

  /** Decodes the headers of a block. */
  static List<Header> decode(byte[] block) throws BadBlock {
    ByteBuffer in = ByteBuffer.wrap(block);
    var headers = new ArrayList<Header>();
    while (in.hasRemaining()) {
      int first = in.get() & 0xff;
      if ((first & 0x80) != 0) {
        headers.add(staticEntry(integer(in, first, 7)));
      } else if ((first & 0xe0) == 0x20) {
        int _ = integer(in, first, 5); // A dynamic table size update, which is ignored.
      } else {
        int index = integer(in, first, (first & 0x40) != 0 ? 6 : 4);
        String name = index == 0 ? text(in) : staticEntry(index).name();
        headers.add(new Header(name, text(in)));
      }
    }
    return headers;
  }

  private static Header staticEntry(int index) throws BadBlock {
    if (index < 1 || index > STATIC_TABLE.length) {
      throw new BadBlock("refers to header " + index + " of the dynamic table, which is disabled");
    }
    return STATIC_TABLE[index - 1];
  }

  private static int integer(ByteBuffer in, int first, int prefix) throws BadBlock {
    int mask = (1 << prefix) - 1;
    int value = first & mask;
    if (value < mask) {
      return value;
    }
    for (int shift = 0; shift <= 21; shift += 7) {
      int b = next(in);
      value += (b & 127) << shift;
      if ((b & 128) == 0) {
        return value;
      }
    }
    throw new BadBlock("a number is too large");
  }

  private static int next(ByteBuffer in) throws BadBlock {
    if (!in.hasRemaining()) {
      throw new BadBlock("ends in the middle of a header");
    }
    return in.get() & 0xff;
  }

  private static String text(ByteBuffer in) throws BadBlock {
    int first = next(in);
    int length = integer(in, first, 7);
    if (length > in.remaining()) {
      throw new BadBlock("ends in the middle of a header");
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return (first & 0x80) == 0 ? new String(bytes, StandardCharsets.UTF_8) : huffman(bytes);
  }

  /** Decodes a string of Huffman codes. */
  static String huffman(byte[] bytes) throws BadBlock {
    var out = new ByteArrayOutputStream();
    int code = 0;
    int length = 0;
    for (byte b : bytes) {
      for (int bit = 7; bit >= 0; bit--) {
        code = code << 1 | (b >> bit & 1);
        length++;
        int index = length < 5 ? -1 : code - FIRST_CODE[length];
        if (index >= 0 && index < COUNT[length]) {
          int symbol = SYMBOLS[FIRST_INDEX[length] + index];
          if (symbol == END) {
            throw new BadBlock("holds the end-of-string symbol");
          }
          out.write(symbol);
          code = 0;
          length = 0;
        } else if (length >= MAX_CODE_BITS) {
          throw new BadBlock("holds no Huffman code");
        }
      }
    }
    if (length > 7 || code != (1 << length) - 1) {
      throw new BadBlock("is not padded with ones");
    }
    return out.toString(StandardCharsets.UTF_8);
  }
}
