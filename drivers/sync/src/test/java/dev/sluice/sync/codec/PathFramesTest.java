package dev.sluice.sync.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.PathProbe.Kind;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PathReport;
import dev.sluice.sync.PathReport.Round;
import dev.sluice.sync.SiteDrainCommands;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PathFramesTest {
  private static final String DIRECTOR = "00000005 0b 00 0000 61";
  private static final String NEIGHBORS = "0000000a 5d 00 0000000000000000";

  private static SyncMessage summary(PathReport paths) {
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
            null,
            null,
            ClientArrivalReport.NONE,
            List.of(),
            List.of(),
            paths));
  }

  private static Result result(Kind kind, String vip, Outcome outcome, String address) {
    var service = new VirtualServer.Key(InetAddress.ofLiteral(vip), 80, Protocol.TCP);
    return new Result(
        new PathProbe(kind, service), outcome, List.of(InetAddress.ofLiteral(address)));
  }

  private static List<SyncMessage> read(byte[] bytes) throws IOException {
    return CodecTest.read(new ByteArrayInputStream(bytes));
  }

  @Test
  void aRequestItsAnswersAndTheNeighborsArriveApart() throws IOException {
    Result asked = result(Kind.FORWARDING, "192.0.2.10", Outcome.UNKNOWN, "192.0.2.11");
    Result answered = result(Kind.CHECKS, "2001:db8::10", Outcome.FAILED, "2001:db8::12");
    Result neighbor = result(Kind.NEIGHBORS, "192.0.2.10", Outcome.PASSED, "192.0.2.1");
    SyncMessage sent =
        summary(
            new PathReport(
                new Round(-7, "b", List.of(asked)),
                List.of(new Round(8, "a", List.of(answered, asked)), new Round(9, "a", List.of())),
                List.of(neighbor)));
    assertThat(read(CodecTest.written(sent, summary(PathReport.NONE))))
        .containsExactly(sent, summary(PathReport.NONE));
  }

  @Test
  void aProbeOfALaterReleaseIsSkipped() throws IOException {
    String unknownKind = "0000000f 5c 09 01 06 0050 00000000 04 c000020a";
    byte[] bytes = HexFormat.of().parseHex((unknownKind + NEIGHBORS + DIRECTOR).replace(" ", ""));
    assertThat(read(bytes)).containsExactly(summary(PathReport.NONE));
  }
}
