package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.PathProbe.Kind;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import dev.sluice.sync.PathReport;
import dev.sluice.sync.PathReport.Round;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the frames of a {@link PathReport}, which precede the {@code DIRECTOR} frame
 * of a summary. 0.4.0 skips them. One instance collects the frames of one summary.
 */
final class PathFrames {
  /**
   * Frame type of a result, which belongs to the next {@link #LIST}: the kind, the outcome and the
   * protocol (8 bits each), the port (16), the mark (32), and addresses that each begin with their
   * length (8). The first address is the subject's.
   */
  static final int RESULT = 92;

  /**
   * Frame type that ends a list of results: what the list is (8 bits), the round's ID (64), and the
   * name of the director that is asked. Each report has the list of its neighbors.
   */
  static final int LIST = 93;

  /** A value's place in these lists is its code. */
  private static final List<Kind> KINDS = List.of(Kind.NEIGHBORS, Kind.CHECKS, Kind.FORWARDING);

  private static final List<Outcome> OUTCOMES =
      List.of(Outcome.UNKNOWN, Outcome.PASSED, Outcome.FAILED);

  private static final int NEIGHBORS = 0;
  private static final int REQUEST = 1;
  private static final int ANSWER = 2;
  private static final int HEADER_BYTES = 9;

  private List<Result> pending = new ArrayList<>();
  private @Nullable List<Result> neighbors;
  private @Nullable Round request;
  private final List<Round> answers = new ArrayList<>();

  static void write(@Nullable PathReport report, FrameWriter out) throws IOException {
    if (report != null) {
      write(NEIGHBORS, new Round(0, "", report.neighbors()), out);
      if (report.request() != null) {
        write(REQUEST, report.request(), out);
      }
      for (Round answer : report.answers()) {
        write(ANSWER, answer, out);
      }
    }
  }

  private static void write(int list, Round round, FrameWriter out) throws IOException {
    for (Result result : round.results()) {
      VirtualServer.Key subject = result.probe().subject();
      List<byte[]> addresses = new ArrayList<>(List.of(subject.address().getAddress()));
      result.addresses().forEach(address -> addresses.add(address.getAddress()));
      ByteBuffer frame =
          out.beginFrame(
                  RESULT, HEADER_BYTES + addresses.stream().mapToInt(a -> 1 + a.length).sum())
              .put((byte) KINDS.indexOf(result.probe().kind()))
              .put((byte) OUTCOMES.indexOf(result.outcome()))
              .put((byte) subject.protocol().number())
              .putShort((short) subject.port())
              .putInt((int) subject.mark());
      addresses.forEach(address -> frame.put((byte) address.length).put(address));
    }
    byte[] name = round.director().getBytes(StandardCharsets.UTF_8);
    out.beginFrame(LIST, HEADER_BYTES + name.length).put((byte) list).putLong(round.id()).put(name);
  }

  void read(int type, ByteBuffer body) throws ProtocolException {
    int first = FrameReader.requireBytes(type, body, HEADER_BYTES).get() & 0xff;
    if (type == RESULT) {
      readResult(first, body);
      return;
    }
    long id = body.getLong();
    var round =
        new Round(id, FrameReader.readSanitizedLine(body, FrameFormat.MAX_NAME_CHARS), pending);
    pending = new ArrayList<>();
    if (first == NEIGHBORS) {
      neighbors = round.results();
    } else if (first == REQUEST) {
      request = round;
    } else if (first == ANSWER && answers.size() < FrameFormat.MAX_ANSWERED_REQUESTS) {
      answers.add(round);
    }
  }

  /** Skips a result with a value that only a later release knows. */
  private void readResult(int kind, ByteBuffer body) throws ProtocolException {
    int outcome = body.get() & 0xff;
    Protocol protocol = FrameReader.decodeProtocol(body.get() & 0xff);
    int port = body.getShort() & 0xffff;
    long mark = Integer.toUnsignedLong(body.getInt());
    List<InetAddress> addresses = new ArrayList<>();
    while (body.hasRemaining() && addresses.size() <= PathProbe.MAX_TARGETS) {
      int length = body.get() & 0xff;
      InetAddress address =
          FrameReader.readAddress(FrameReader.requireBytes(RESULT, body, length), length);
      if (address == null) {
        return;
      }
      addresses.add(address);
    }
    if (kind < KINDS.size()
        && outcome < OUTCOMES.size()
        && protocol != null
        && !addresses.isEmpty()
        && pending.size() < PathProbe.MAX_PROBES) {
      var subject = new VirtualServer.Key(addresses.removeFirst(), port, protocol, mark);
      pending.add(
          new Result(new PathProbe(KINDS.get(kind), subject), OUTCOMES.get(outcome), addresses));
    }
  }

  /** Returns the report, or null if the director takes no part in comparisons. */
  @Nullable PathReport result() {
    return neighbors == null ? null : new PathReport(request, answers, neighbors);
  }
}
