package dev.sluice.sync.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStanding;
import dev.sluice.sync.ServerUse;
import dev.sluice.sync.SiteState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ServerUseFramesTest {
  private interface Frames {
    void write(FrameWriter out) throws IOException;
  }

  private static DirectorSummary sent(Frames frames) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var writer = new FrameWriter(bytes);
    frames.write(writer);
    writer.write(new Message.Summary(new DirectorSummary("lb1", false, false, List.of())));
    writer.flush();
    var reader = new FrameReader();
    reader.fill(new ByteArrayInputStream(bytes.toByteArray()));
    return ((Message.Summary) Objects.requireNonNull(reader.next())).director();
  }

  @Test
  void rowsArriveAndNoRowsDifferFromAnOlderPeer() throws IOException {
    var v4 =
        new ServerUse.ServerId(
            new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.10"), 65535, Protocol.UDP),
            new RealKey(InetAddress.ofLiteral("2001:db8::1"), 40000));
    var marked = new ServerUse.ServerId(VirtualServer.Key.ofMark(0xffff_fff0L, 6), v4.server());
    var rows =
        new ServerUse(
            List.of(
                new ServerUse.Row(
                    v4, true, false, ServerUse.Admission.OUT, ServerUse.Traffic.IDLE, 70_000),
                new ServerUse.Row(
                    marked, false, true, ServerUse.Admission.READY, ServerUse.Traffic.NONE, 0)));
    for (ServerUse use : List.of(rows, ServerUse.NONE)) {
      assertThat(sent(out -> ServerUseFrames.write(use, out)).use()).isEqualTo(use);
    }
    assertThat(sent(_ -> {}).use()).isNull();
  }

  @Test
  void theStandingArrives() throws IOException {
    var networks =
        List.of(
            new Net(InetAddress.ofLiteral("10.1.0.0"), 16),
            new Net(InetAddress.ofLiteral("2001:db8::1"), 128));
    for (DrainStanding standing :
        List.of(
            new DrainStanding(true, List.of(), false, null, null),
            new DrainStanding(
                false, List.of(), true, null, new SiteState(true, false, true, false, 1, 70_000)),
            new DrainStanding(
                false, List.of(), true, null, new SiteState(true, true, false, false, 0, 0)),
            new DrainStanding(
                false,
                networks,
                true,
                new DrainStanding.Clients(ServerUse.Traffic.IDLE, 9),
                new SiteState(false, false, false, true, 2, 2)))) {
      assertThat(sent(out -> DrainStandingFrames.write(standing, out)).standing())
          .isEqualTo(standing);
    }
    assertThat(sent(_ -> {}).standing()).isNull();
  }
}
