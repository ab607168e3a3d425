package dev.sluice.check.http;

import dev.sluice.check.conversation.ResponseEvaluation;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * An incremental parser of one HTTP/1.x response, which accepts the bytes in any portions and uses
 * bounded memory. It does not store the body, but counts it, and optionally hashes it and passes it
 * to a {@link BodyMatcher}. A conversation feeds the parser on the check thread, and {@link
 * HttpResponseValidator} evaluates the result.
 *
 * <pre>
 *   STATUS  --line--> HEADERS --empty line--> STATUS (1xx) | LENGTH | CLOSE | CHUNK_SIZE | DONE
 *   LENGTH  --all bytes--> DONE
 *   CLOSE   --end of stream--> DONE
 *   CHUNK_SIZE --size--> CHUNK_DATA --bytes--> CHUNK_END --line end--> CHUNK_SIZE
 *   CHUNK_SIZE --0--> TRAILERS --empty line--> DONE
 *   any     --malformed or too large--> BAD
 * </pre>
 */
public final class HttpResponseParser {

  /**
   * The number of bytes that are stored of a line. The rest of a status line, or of a header that
   * the check does not read, is skipped.
   */
  public static final int MAX_LINE = 8 * 1024;

  /**
   * The maximum total length of the status line and the headers, and separately of the trailers, in
   * bytes. It stops a server that sends them without end.
   */
  public static final int MAX_HEAD = 1024 * 1024;

  private enum State {
    STATUS,
    HEADERS,
    LENGTH,
    CLOSE,
    CHUNK_SIZE,
    CHUNK_DATA,
    CHUNK_END,
    TRAILERS,
    DONE,
    BAD
  }

  private final @Nullable MessageDigest md5;
  private final @Nullable BodyMatcher match;
  private final long maxBody;
  private byte[] line = new byte[128];
  private int lineLength;
  private boolean skipsRestOfLine;
  private int headLength;
  private State state = State.STATUS;
  private int status;
  private boolean headComplete;
  private boolean sawBytes;
  private boolean chunked;
  private long contentLength = -1;
  private long left;
  private long bodyLength;
  private boolean bodyTruncated;
  private String problem = "";
  private String location = "";
  private boolean bodyless;
  private @Nullable String capturedName;
  private @Nullable String capturedValue;
  private @Nullable String digest;

  /**
   * The digest of a chunked body including its chunk framing. It is null if the body is not chunked
   * or no digest is wanted.
   */
  private @Nullable MessageDigest framed;

  private @Nullable String framedDigest;

  /**
   * Creates a parser for one response.
   *
   * @param hash whether to compute the MD5 of the body
   * @param maxBodyBytes the size limit; a longer body is an error if it is hashed, and is otherwise
   *     truncated
   * @param match the matcher that also gets the response, or null if there is none
   */
  public HttpResponseParser(boolean hash, long maxBodyBytes, @Nullable BodyMatcher match) {
    this.match = match;
    md5 = hash ? newMd5() : null;
    maxBody = maxBodyBytes;
  }

  /** Makes the parser expect no body whatever the headers say, as in a response to HEAD. */
  public HttpResponseParser withoutBody() {
    bodyless = true;
    return this;
  }

  /** Makes the parser store the value of this header, for {@link #capturedValue}. */
  public void captureHeader(String name) {
    capturedName = name;
  }

  /** Returns whether the parser reads this header's value in every version of HTTP. */
  public boolean needsHeader(String name) {
    return name.equalsIgnoreCase("content-length")
        || name.equalsIgnoreCase("location")
        || name.equalsIgnoreCase(capturedName);
  }

  /** Returns the last value of the captured header, or null if the response does not have it. */
  public @Nullable String capturedValue() {
    return capturedValue;
  }

  /** Returns the {@code Location} header, or an empty string if there is none. */
  public String location() {
    return location;
  }

  /** Consumes all of the received bytes, and returns whether the response is finished. */
  public boolean feed(ByteBuffer bytes) {
    sawBytes |= bytes.hasRemaining();
    while (bytes.hasRemaining() && !finished()) {
      switch (state) {
        case LENGTH, CLOSE, CHUNK_DATA -> body(bytes);
        case STATUS, HEADERS, CHUNK_SIZE, CHUNK_END, TRAILERS -> lineByte(bytes.get());
        case DONE, BAD -> {}
      }
    }
    bytes.position(bytes.limit());
    return finished();
  }

  /**
   * Handles the end of the connection, which either completes the response or makes it malformed.
   */
  public void endOfStream() {
    switch (state) {
      case STATUS ->
          fail(sawBytes ? "the answer ended inside its headers" : "closed without an answer");
      case HEADERS -> fail("the answer ended inside its headers");
      // keepalived accepts a truncated body. The truncation shows in the evidence and in the
      // digest.
      case LENGTH, CLOSE -> done();
      case CHUNK_SIZE, CHUNK_DATA, CHUNK_END -> fail("the answer ended inside a chunked body");
      case TRAILERS -> done();
      case DONE, BAD -> {}
    }
  }

  /** Returns whether the response is complete or malformed, so that no more input is needed. */
  public boolean finished() {
    return state == State.DONE || state == State.BAD;
  }

  /** Returns why the response is malformed, or an empty string if it is well-formed so far. */
  public String problem() {
    return problem;
  }

  /** Returns the status code, or 0 if it is not known yet. */
  public int status() {
    return status;
  }

  /**
   * Returns whether the headers of the final response, after any interim 1xx responses, are
   * complete.
   */
  public boolean headComplete() {
    return headComplete;
  }

  /** Returns whether the body matters, because it is hashed or matched. */
  boolean examinesBody() {
    return md5 != null || match != null;
  }

  /** Returns whether any byte has arrived. */
  public boolean sawBytes() {
    return sawBytes;
  }

  /** Returns the number of body bytes so far, without chunk framing. */
  public long bodyLength() {
    return bodyLength;
  }

  /** Returns about how many bytes the body matcher keeps. */
  public long keptBytes() {
    return match == null ? 0 : headLength + Math.min(bodyLength, BoundedBodyBuffer.MAX_BYTES);
  }

  /** Returns the Content-Length, or -1 if there is none. */
  public long contentLength() {
    return contentLength;
  }

  /** Returns the body matcher's result, or null if there is no matcher. */
  public @Nullable ResponseEvaluation matched() {
    return match == null ? null : match.result();
  }

  /** Returns whether reading stopped at the size limit. */
  public boolean bodyTruncated() {
    return bodyTruncated;
  }

  /**
   * Returns the MD5 of the body in lowercase hex. Returns an empty string if no digest is wanted or
   * the response is incomplete.
   */
  public String digest() {
    if (md5 == null || state != State.DONE) {
      return "";
    }
    if (digest == null) {
      digest = HexFormat.of().formatHex(md5.digest());
    }
    return digest;
  }

  /**
   * Returns the digest as keepalived and its genhash compute it. For a chunked body, it covers all
   * bytes after the headers, including the chunk sizes. Otherwise it equals {@link #digest}.
   */
  public String framedDigest() {
    MessageDigest of = framed;
    if (of == null || state != State.DONE) {
      return digest();
    }
    if (framedDigest == null) {
      framedDigest = HexFormat.of().formatHex(of.digest());
    }
    return framedDigest;
  }

  private void body(ByteBuffer bytes) {
    long n = bytes.remaining();
    if (state != State.CLOSE) {
      n = Math.min(n, left);
    }
    if (bodyLength + n > maxBody) {
      bodyTruncated = true;
      if (md5 != null) {
        fail("the body is longer than " + maxBody + " bytes");
      } else {
        done();
      }
      return;
    }
    ByteBuffer part = bytes.slice(bytes.position(), (int) n);
    bytes.position(bytes.position() + (int) n);
    if (md5 != null) {
      md5.update(part.duplicate());
    }
    if (framed != null) {
      framed.update(part.duplicate());
    }
    if (match != null) {
      match.feed(part);
    }
    bodyLength += n;
    if (state == State.CLOSE) {
      return;
    }
    left -= n;
    if (left == 0) {
      if (state == State.LENGTH) {
        done();
      } else {
        state = State.CHUNK_END;
      }
    }
  }

  private void lineByte(byte b) {
    if (match != null && !chunkedBody()) {
      match.head(b);
    }
    if (framed != null) {
      framed.update(b);
    }
    boolean framing = state == State.CHUNK_SIZE || state == State.CHUNK_END;
    if (!framing && ++headLength > MAX_HEAD) {
      String part = state == State.TRAILERS ? "trailers" : "headers";
      fail("the " + part + " are longer than " + MAX_HEAD + " bytes");
      return;
    }
    if (b != '\n') {
      // A response that does not begin with "HTTP/" fails at once, and not after the read timeout.
      if (state == State.STATUS && lineLength < 5 && b != "HTTP/".charAt(lineLength)) {
        fail("not an HTTP answer");
      } else if (framing && lineLength == MAX_LINE) {
        fail("a line is longer than " + MAX_LINE + " bytes");
      } else if (!skipsRestOfLine) {
        store(b);
      }
      return;
    }
    int n = lineLength > 0 && line[lineLength - 1] == '\r' ? lineLength - 1 : lineLength;
    String text = new String(line, 0, n, StandardCharsets.ISO_8859_1);
    lineLength = 0;
    skipsRestOfLine = false;
    switch (state) {
      case STATUS -> statusLine(text);
      case HEADERS -> header(text);
      case CHUNK_SIZE -> chunkSize(text);
      case CHUNK_END -> {
        if (text.isEmpty()) {
          state = State.CHUNK_SIZE;
        } else {
          fail("a chunk is longer than its size");
        }
      }
      case TRAILERS -> {
        if (text.isEmpty()) {
          done();
        }
      }
      case LENGTH, CLOSE, CHUNK_DATA, DONE, BAD -> {}
    }
  }

  private void store(byte b) {
    if (lineLength == MAX_LINE && !isReadingNeededHeader()) {
      skipsRestOfLine = true;
      return;
    }
    if (lineLength == line.length) {
      line = Arrays.copyOf(line, Math.min(MAX_HEAD, 4 * lineLength));
    }
    line[lineLength++] = b;
  }

  private boolean isReadingNeededHeader() {
    String start = new String(line, 0, lineLength, StandardCharsets.ISO_8859_1);
    return state == State.HEADERS && needsHeader(start.split(":", 2)[0].strip());
  }

  private boolean chunkedBody() {
    return state == State.CHUNK_SIZE || state == State.CHUNK_END || state == State.TRAILERS;
  }

  private void statusLine(String text) {
    if (!text.startsWith("HTTP/")) {
      fail("not an HTTP answer");
      return;
    }
    int space = text.indexOf(' ');
    int from = space;
    while (from >= 0 && from < text.length() && text.charAt(from) == ' ') {
      from++;
    }
    if (space < 0 || from + 3 > text.length()) {
      fail("no status code in the answer");
      return;
    }
    int code = 0;
    for (int i = from; i < from + 3; i++) {
      int digit = text.charAt(i) - '0';
      if (digit < 0 || digit > 9) {
        fail("no status code in the answer");
        return;
      }
      code = code * 10 + digit;
    }
    if (code < 100 || (from + 3 < text.length() && text.charAt(from + 3) != ' ')) {
      fail("no status code in the answer");
      return;
    }
    status = code;
    state = State.HEADERS;
  }

  private void header(String text) {
    if (text.isEmpty()) {
      headEnd();
      return;
    }
    int colon = text.indexOf(':');
    if (colon < 0) {
      // Ignore obsolete line folding and malformed lines: like keepalived, read only the needed
      // headers.
      return;
    }
    String name = text.substring(0, colon).strip().toLowerCase(Locale.ROOT);
    String value = text.substring(colon + 1).strip();
    if (name.equalsIgnoreCase(capturedName)) {
      capturedValue = value;
    }
    if (name.equals("content-length")) {
      // As in keepalived, an invalid length is no failure: the body then ends with the connection.
      boolean valid =
          !value.isEmpty()
              && value.length() <= 18
              && value.chars().allMatch(HttpResponseParser::digit);
      contentLength = valid ? Long.parseLong(value) : -1;
    } else if (name.equals("location")) {
      location = value;
    } else if (name.equals("transfer-encoding")) {
      chunked = value.toLowerCase(Locale.ROOT).endsWith("chunked");
    }
  }

  private void headEnd() {
    if (status < 200 && status != 101) {
      // This is an interim response such as 100 Continue, and the final one follows (RFC 9110
      // section 15.2).
      contentLength = -1;
      chunked = false;
      capturedValue = null;
      state = State.STATUS;
      return;
    }
    headComplete = true;
    if (status == 204 || status == 304 || status == 101 || bodyless) {
      done();
    } else if (chunked) {
      contentLength = -1;
      state = State.CHUNK_SIZE;
      framed = md5 == null ? null : newMd5();
    } else if (contentLength >= 0) {
      left = contentLength;
      state = State.LENGTH;
      if (left == 0) {
        done();
      }
    } else {
      state = State.CLOSE;
    }
  }

  private void chunkSize(String text) {
    int end = text.indexOf(';');
    String hex = (end < 0 ? text : text.substring(0, end)).strip();
    if (hex.isEmpty() || hex.length() > 15 || !hex.chars().allMatch(HexFormat::isHexDigit)) {
      fail("bad chunk size");
      return;
    }
    left = HexFormat.fromHexDigitsToLong(hex);
    if (left == 0) {
      headLength = 0;
      state = State.TRAILERS;
    } else {
      state = State.CHUNK_DATA;
    }
  }

  private static boolean digit(int c) {
    return c >= '0' && c <= '9';
  }

  private void done() {
    state = State.DONE;
  }

  private void fail(String what) {
    state = State.BAD;
    problem = what;
  }

  private static MessageDigest newMd5() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has MD5", e);
    }
  }
}
