package dev.sluice.sync.codec;

import dev.sluice.sync.PeerReport.ProblemLine;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Encodes and decodes the frame with which a director reports one of its problems to its peers. One
 * frame may stand for several problems with the same code and severity.
 *
 * <p>The body has the number of these problems (32 bits) and the start time (64 bits). Seven texts
 * follow, each preceded by its length (16 bits): code, severity, the subject's kind, ID and name,
 * summary, and remedy. Later releases may append fields.
 */
final class ProblemFrame {
  /** The maximum length of a summary or a remedy. */
  static final int MAX_TEXT_CHARS = 1_000;

  /** The maximum length of a subject's ID or name. */
  static final int MAX_NAME_CHARS = 320;

  private static final int HEADER_BYTES = Integer.BYTES + Long.BYTES;
  private static final Pattern WIRE_NAME = Pattern.compile("[a-z0-9_]{1,64}");

  private ProblemFrame() {}

  static void write(ProblemLine line, FrameWriter out) throws IOException {
    // A long remedy is omitted instead of truncated, because half of a command may do harm.
    String remedy = line.remedy().length() > MAX_TEXT_CHARS ? "" : line.remedy();
    List<byte[]> fields =
        Stream.of(
                line.code(),
                line.severity(),
                line.subjectKind(),
                truncate(line.subjectId(), MAX_NAME_CHARS),
                truncate(line.subjectName(), MAX_NAME_CHARS),
                truncate(line.summary(), MAX_TEXT_CHARS),
                remedy)
            .map(text -> text.getBytes(StandardCharsets.UTF_8))
            .toList();
    int length = HEADER_BYTES + fields.stream().mapToInt(field -> Short.BYTES + field.length).sum();
    ByteBuffer frame =
        out.beginFrame(PeerReportFormat.PROBLEM, length)
            .putInt(line.count())
            .putLong(line.sinceMillis());
    fields.forEach(field -> frame.putShort((short) field.length).put(field));
  }

  private static String truncate(String text, int maxChars) {
    return text.substring(0, Math.min(text.length(), maxChars));
  }

  static ProblemLine read(ByteBuffer body) throws ProtocolException {
    int count = FrameReader.requireBytes(PeerReportFormat.PROBLEM, body, HEADER_BYTES).getInt();
    long sinceMillis = body.getLong();
    if (count < 1) {
      throw new ProtocolException("it sent a problem with the count " + count);
    }
    return new ProblemLine(
        readWireName(body),
        readWireName(body),
        readWireName(body),
        readText(body, MAX_NAME_CHARS),
        readText(body, MAX_NAME_CHARS),
        sinceMillis,
        readText(body, MAX_TEXT_CHARS),
        readText(body, MAX_TEXT_CHARS),
        count);
  }

  private static String readWireName(ByteBuffer body) throws ProtocolException {
    String wireName = readText(body, MAX_NAME_CHARS);
    if (!WIRE_NAME.matcher(wireName).matches()) {
      throw new ProtocolException("it sent a problem with a malformed code, severity or kind");
    }
    return wireName;
  }

  private static String readText(ByteBuffer body, int maxChars) throws ProtocolException {
    int length =
        FrameReader.requireBytes(PeerReportFormat.PROBLEM, body, Short.BYTES).getShort() & 0xffff;
    ByteBuffer text =
        FrameReader.requireBytes(PeerReportFormat.PROBLEM, body, length)
            .slice(body.position(), length);
    body.position(body.position() + length);
    return FrameReader.readSanitizedLine(text, maxChars);
  }
}
