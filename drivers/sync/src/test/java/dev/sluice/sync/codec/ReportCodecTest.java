package dev.sluice.sync.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.Advice;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.ServiceDigests;
import dev.sluice.sync.SiteDrainCommands;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ReportCodecTest {
  private static final String DIRECTOR = "00000005 0b 00 0000 61";
  private static final String REPORT = "00000006 1e 00000001 31";

  private static final String PROBLEM =
      "00000023 32 00000002 0000000000000007 000163 000173 00016b 000169 0000 000177 000172 0000";

  private static PeerReport.ProblemLine line(String summary, String remedy) {
    return line(summary, Advice.plain(remedy));
  }

  private static PeerReport.ProblemLine line(String summary, Advice remedy) {
    return new PeerReport.ProblemLine("c", "s", "k", "i", "", 7, summary, remedy, 2);
  }

  private static SyncMessage problems(int times, PeerReport.ProblemLine line) {
    return summary(
        new PeerReport(
            "1",
            List.of("w"),
            1,
            Collections.nCopies(times, line),
            null,
            null,
            null,
            Map.of(),
            null,
            Set.of(),
            null));
  }

  private static byte[] hex(String text) {
    return HexFormat.of().parseHex(text.replace(" ", ""));
  }

  private static SyncMessage summary(PeerReport report) {
    return new SyncMessage.Summary(
        new DirectorSummary(
            "a",
            false,
            false,
            DirectorSummary.SyncDaemon.UNKNOWN,
            List.of(),
            Set.of(),
            null,
            null,
            SiteDrainCommands.NONE,
            null,
            null,
            null,
            null,
            report,
            null,
            ClientArrivalReport.NONE,
            List.of(),
            List.of(),
            null));
  }

  private static List<SyncMessage> read(byte[] bytes) throws IOException {
    return CodecTest.read(new ByteArrayInputStream(bytes));
  }

  @Test
  void theCommandsOfARemedyArrive() throws Exception {
    var sent = problems(1, line("w", Advice.of("ü %s, then: {sluice edit}", "'sluice apply'")));
    assertThat(read(CodecTest.written(sent))).containsExactly(sent);
    var plain = problems(1, line("w", "it answers 'sluice apply'"));
    assertThat(read(CodecTest.written(plain))).containsExactly(plain);
  }

  @Test
  void theCommandsInARemedyOfThePreviousReleaseAreFound() throws Exception {
    String remedy = HexFormat.of().formatHex("run 'sluice edit'".getBytes(StandardCharsets.UTF_8));
    String body = "00000002 0000000000000007 000163 000173 00016b 000169 0000 000177 0011" + remedy;
    assertThat(ProblemFrame.read(ByteBuffer.wrap(hex(body))))
        .isEqualTo(line("w", Advice.of("run '{sluice edit}'")));
    assertThat(ProblemFrame.read(ByteBuffer.wrap(hex(body + "0003 0001 0001 0001"))))
        .as("parts that do not add up to the text")
        .isEqualTo(line("w", "run 'sluice edit'"));
  }

  @Test
  void theAddressesOfAServerArrive() throws Exception {
    Set<InetAddress> servers =
        Set.of(InetAddress.ofLiteral("192.0.2.12"), InetAddress.ofLiteral("2001:db8::12"));
    var sent =
        summary(
            new PeerReport(
                "1", List.of(), 0, List.of(), null, null, null, Map.of(), null, servers, null));
    assertThat(read(CodecTest.written(sent))).containsExactly(sent);
  }

  @Test
  void anEmptyListOfFloatingAddressesDiffersFromNoReport() throws Exception {
    Set<InetAddress> two =
        Set.of(InetAddress.ofLiteral("192.0.2.10"), InetAddress.ofLiteral("2001:db8::10"));
    for (Set<InetAddress> floating : Arrays.<Set<InetAddress>>asList(null, Set.of(), two)) {
      var sent =
          summary(
              new PeerReport(
                  "1", List.of(), 0, List.of(), null, null, null, Map.of(), null, Set.of(),
                  floating));
      assertThat(read(CodecTest.written(sent))).containsExactly(sent);
    }
  }

  private static PeerReport report(Random random, int settings) {
    List<ServiceDigests.Setting> all = new ArrayList<>();
    for (int i = 0; i < settings; i++) {
      all.add(
          new ServiceDigests.Setting(
              "s" + i / 10, "r" + i, "real_server", "weight " + random.nextInt(9)));
    }
    var digests =
        new ServiceDigests(
            random.longs(ServiceDigests.BUCKETS).boxed().toList(),
            random.nextLong(),
            Map.of("192.0.2.10:80/tcp", random.nextLong()),
            all.stream().limit(2).toList(),
            random.nextLong(),
            new ServiceDigests.Response(Set.of(random.nextLong()), random.nextLong(), all));
    var quorums =
        new PeerReport.Quorums(
            random.nextBoolean(), Set.of("fwmark 7"), Set.of(Samples.ip("2001:db8::1")));
    var cluster =
        new PeerReport.Kubernetes(
            random.nextBoolean(),
            random.nextLong(),
            random.nextInt(9),
            random.nextLong(),
            random.nextBoolean() ? null : Samples.ip("2001:db8::1"));
    return new PeerReport(
        "1.0",
        List.of("web is FAULT"),
        3,
        List.of(line("web is FAULT", "fix it")),
        digests,
        quorums,
        cluster,
        Map.of(random.nextLong(), random.nextLong()),
        new PeerReport.FileRevision("192.0.2.1", "1 2"),
        Set.of(),
        null);
  }

  /** Its frames come first, and have types that earlier releases skip. */
  @Test
  void theBytesStayAsTheyAre() throws IOException {
    var quorums = new PeerReport.Quorums(true, Set.of("s"), Set.of(Samples.ip("192.0.2.100")));
    CodecTest.same(
        REPORT
            + "00000002 1f 77"
            + "00000002 25 01"
            + "00000002 26 73"
            + "00000005 27 c0000264"
            + DIRECTOR,
        summary(Samples.report("1", List.of("w"), 1, null, quorums)));
    CodecTest.same(
        REPORT + "00000011 3c 0000000000000002 0000000000000003" + DIRECTOR,
        summary(
            new PeerReport(
                "1",
                List.of(),
                1,
                List.of(),
                null,
                null,
                null,
                Map.of(2L, 3L),
                null,
                Set.of(),
                null)));
    var cluster = new PeerReport.Kubernetes(true, 2, 3, 4, Samples.ip("192.0.2.100"));
    CodecTest.same(
        REPORT + "0000001a 31 01 0000000000000002 00000003 0000000000000004 c0000264" + DIRECTOR,
        summary(
            new PeerReport(
                "1", List.of(), 1, List.of(), null, null, cluster, Map.of(), null, Set.of(),
                null)));
    var revision = new PeerReport.FileRevision("::1", "5 a");
    CodecTest.same(
        REPORT + "00000008 34 03 3a3a31 352061" + DIRECTOR,
        summary(
            new PeerReport(
                "1", List.of(), 1, List.of(), null, null, null, Map.of(), revision, Set.of(),
                null)));
  }

  @Test
  void digestsOfAnotherFormatAreNotCompared() throws IOException {
    byte[] bytes = HexFormat.of().parseHex((REPORT + "00000002 20 02" + DIRECTOR).replace(" ", ""));
    assertThat(read(bytes)).containsExactly(summary(Samples.report("1", List.of(), 1, null, null)));
  }

  @Test
  void aLargeAnswerArrivesWhole() throws IOException {
    SyncMessage sent = summary(report(new Random(1), 110_000));
    assertThat(read(CodecTest.written(sent)).equals(List.of(sent))).isTrue();
  }

  @Test
  void aWarningArrivesAsOneShortLine() throws IOException {
    String wide = "\u20ac".repeat(FrameFormat.MAX_REASON_CHARS);
    SyncMessage sent =
        summary(Samples.report("1", List.of("a\n\u001b[2J", wide + wide), 2, null, null));
    assertThat(read(CodecTest.written(sent)))
        .containsExactly(summary(Samples.report("1", List.of("a  [2J", wide), 2, null, null)));
  }

  @Test
  void aBrokenPeerIsRefused() {
    CodecTest.refused("00000002 1f 77", "out of sequence");
    CodecTest.refused(REPORT + REPORT, "out of sequence");
    CodecTest.refused(REPORT + "00000002 1f 77".repeat(6), "more than 5");
    CodecTest.refused(REPORT + "00000002 20 01", "ends after");
    CodecTest.refused(REPORT + "00000003 23 09 73", "ends after");
  }

  @Test
  void anyBytesAreASummaryOrRefused() throws IOException {
    fuzz(0, 300);
  }

  @Test
  @Tag("rest")
  void anyBytesAreASummaryOrRefusedInTheOtherRounds() throws IOException {
    fuzz(300, 3_000);
  }

  private void fuzz(int from, int to) throws IOException {
    for (int seed = from; seed < to; seed++) {
      var random = new Random(seed);
      SyncMessage sent = summary(report(random, random.nextInt(20)));
      byte[] bytes = CodecTest.written(sent);
      assertThat(read(bytes)).containsExactly(sent);

      for (int i = 1 + random.nextInt(3); i > 0; i--) {
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      }
      try {
        assertThat(read(bytes)).hasSizeLessThan(5);
      } catch (ProtocolException e) {
        assertThat(e).hasMessageStartingWith("it ");
      }
    }
  }

  @Test
  void problemsFollowTheSentencesInFramesThatEarlierReleasesSkip() throws IOException {
    String sent = REPORT + "00000002 1f 77" + PROBLEM + DIRECTOR;
    CodecTest.same(sent, problems(1, line("w", "r")));
    assertThat(read(hex(sent.replace("23 32", "23 fe"))))
        .as("to a reader that does not know the type")
        .containsExactly(summary(Samples.report("1", List.of("w"), 1, null, null)));
    assertThat(read(hex(sent.replace("23 32", "24 32").replace("000172 0000", "000172 0000 ff"))))
        .as("with a field of a later version")
        .containsExactly(problems(1, line("w", "r")));
  }

  @Test
  void problemsAreFewAndShortAndNoRemedyIsCutInHalf() throws IOException {
    String wide = "\u20ac".repeat(ProblemFrame.MAX_TEXT_CHARS);
    assertThat(read(CodecTest.written(problems(9, line(wide + wide, wide)))))
        .containsExactly(problems(5, line(wide, wide)));
    assertThat(read(CodecTest.written(problems(1, line("a\nb", wide + "x")))))
        .containsExactly(problems(1, line("a b", "")));
  }

  @Test
  void aMalformedProblemIsRefused() {
    CodecTest.refused(PROBLEM, "out of sequence");
    CodecTest.refused(REPORT + PROBLEM.repeat(6), "more than 5");
    CodecTest.refused(REPORT + PROBLEM.replace("32 00000002", "32 00000000"), "the count 0");
    CodecTest.refused(REPORT + PROBLEM.replace("000163", "000120"), "malformed code");
    CodecTest.refused(REPORT + PROBLEM.replace("000172", "000472"), "ends after");
  }
}
