package dev.sluice.sync.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.PoolPolicy.Share;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.DeadTunnel;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStatus;
import dev.sluice.sync.DrainedServerUsage;
import dev.sluice.sync.SiteState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ServerUsageFramesTest {
  private interface Frames {
    void write(FrameWriter out) throws IOException;
  }

  private static DirectorSummary sent(Frames frames) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var writer = new FrameWriter(bytes);
    frames.write(writer);
    writer.write(new SyncMessage.Summary(Samples.summary("lb1", false, false, List.of())));
    writer.flush();
    var reader = new FrameReader();
    reader.fill(new ByteArrayInputStream(bytes.toByteArray()));
    return ((SyncMessage.Summary) Objects.requireNonNull(reader.next())).director();
  }

  @Test
  void rowsArriveAndNoRowsDifferFromAnOlderPeer() throws IOException {
    var v4 =
        new DrainedServerUsage.ServerId(
            new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.10"), 65535, Protocol.UDP),
            new RealKey(InetAddress.ofLiteral("2001:db8::1"), 40000));
    var marked =
        new DrainedServerUsage.ServerId(VirtualServer.Key.ofMark(0xffff_fff0L, 6), v4.server());
    var rows =
        new DrainedServerUsage(
            List.of(
                new DrainedServerUsage.Row(
                    v4,
                    true,
                    false,
                    DrainedServerUsage.Admission.OUT,
                    DrainedServerUsage.Traffic.IDLE,
                    70_000),
                new DrainedServerUsage.Row(
                    marked,
                    false,
                    true,
                    DrainedServerUsage.Admission.READY,
                    DrainedServerUsage.Traffic.NONE,
                    0)));
    for (DrainedServerUsage use : List.of(rows, DrainedServerUsage.NONE)) {
      assertThat(sent(out -> ServerUsageFrames.write(use, out)).serverUsage()).isEqualTo(use);
    }
    assertThat(sent(_ -> {}).serverUsage()).isNull();
  }

  @Test
  void theServerStateRoundTrips() throws IOException {
    var networks =
        List.of(
            new Net(InetAddress.ofLiteral("10.1.0.0"), 16),
            new Net(InetAddress.ofLiteral("2001:db8::1"), 128));
    for (DrainStatus standing :
        List.of(
            new DrainStatus(true, List.of(), false, null, null, false, null, List.of()),
            new DrainStatus(
                false,
                List.of(),
                true,
                null,
                new SiteState(
                    true, false, true, false, 1, 70_000, false, true, new Share(50, true)),
                false,
                new DrainStatus.Routes("up", "", DrainStatus.NewClients.LOST, Map.of()),
                List.of()),
            new DrainStatus(
                false,
                List.of(),
                true,
                null,
                new SiteState(true, true, false, false, 0, 0, false, false, new Share(2, false)),
                false,
                new DrainStatus.Routes(
                    "last",
                    "a probe fails",
                    DrainStatus.NewClients.FEW,
                    Map.of(
                        InetAddress.ofLiteral("192.0.2.10"),
                        DrainStatus.BackupCause.SHORTAGE,
                        InetAddress.ofLiteral("2001:db8::10"),
                        DrainStatus.BackupCause.CONFIGURED)),
                List.of()),
            new DrainStatus(
                false,
                networks,
                true,
                new DrainStatus.Clients(DrainedServerUsage.Traffic.IDLE, 9),
                new SiteState(false, false, false, true, 2, 2, true, true, new Share(50, true)),
                true,
                null,
                List.of(deadTunnel("10.0.0.1", true), deadTunnel("10.0.0.2", false))))) {
      assertThat(sent(out -> DrainStatusFrames.write(standing, out)).drainStatus())
          .isEqualTo(standing);
    }
    assertThat(sent(_ -> {}).drainStatus()).isNull();
  }

  private static DeadTunnel deadTunnel(String server, boolean hasAnswered) {
    var service = new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.10"), 80, Protocol.TCP);
    return new DeadTunnel(
        new ServerWithoutVip(service, InetAddress.ofLiteral(server)), hasAnswered, !hasAnswered);
  }
}
