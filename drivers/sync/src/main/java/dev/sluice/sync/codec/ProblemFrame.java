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
 * A problem: its count (32 bits) and its time (64 bits); then code, severity, the subject's kind,
 * id and name, summary and remedy, each after its length (16 bits). Later versions may append
 * fields.
 */
final class ProblemFrame {
  /** The most characters of a summary or a remedy. */
  static final int LONGEST_TEXT = 1_000;

  /** The same of a subject's id or name. */
  static final int LONGEST_NAME = 320;

  private static final int HEAD = Integer.BYTES + Long.BYTES;
  private static final Pattern WORD = Pattern.compile("[a-z0-9_]{1,64}");

  private ProblemFrame() {}

  static void write(ProblemLine line, FrameWriter out) throws IOException {
    // Half a command may do harm.
    String remedy = line.remedy().length() > LONGEST_TEXT ? "" : line.remedy();
    List<byte[]> fields =
        Stream.of(
                line.code(),
                line.severity(),
                line.subjectKind(),
                cut(line.subjectId(), LONGEST_NAME),
                cut(line.subjectName(), LONGEST_NAME),
                cut(line.summary(), LONGEST_TEXT),
                remedy)
            .map(text -> text.getBytes(StandardCharsets.UTF_8))
            .toList();
    int length = HEAD + fields.stream().mapToInt(field -> Short.BYTES + field.length).sum();
    ByteBuffer frame =
        out.begin(ReportFormat.PROBLEM, length).putInt(line.count()).putLong(line.sinceMillis());
    fields.forEach(field -> frame.putShort((short) field.length).put(field));
  }

  private static String cut(String text, int most) {
    return text.substring(0, Math.min(text.length(), most));
  }

  static ProblemLine read(ByteBuffer body) throws ProtocolException {
    int count = FrameReader.need(ReportFormat.PROBLEM, body, HEAD).getInt();
    long sinceMillis = body.getLong();
    if (count < 1) {
      throw new ProtocolException("it sent a problem with the count " + count);
    }
    return new ProblemLine(
        word(body),
        word(body),
        word(body),
        text(body, LONGEST_NAME),
        text(body, LONGEST_NAME),
        sinceMillis,
        text(body, LONGEST_TEXT),
        text(body, LONGEST_TEXT),
        count);
  }

  private static String word(ByteBuffer body) throws ProtocolException {
    String word = text(body, LONGEST_NAME);
    if (!WORD.matcher(word).matches()) {
      throw new ProtocolException("it sent a problem with a malformed code, severity or kind");
    }
    return word;
  }

  private static String text(ByteBuffer body, int most) throws ProtocolException {
    int length = FrameReader.need(ReportFormat.PROBLEM, body, Short.BYTES).getShort() & 0xffff;
    ByteBuffer text =
        FrameReader.need(ReportFormat.PROBLEM, body, length).slice(body.position(), length);
    body.position(body.position() + length);
    return FrameReader.oneLine(text, most);
  }
}
