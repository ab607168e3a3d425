package dev.sluice.sync.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.Protocol;
import dev.sluice.config.model.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.ServerUse;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ServerUseFramesTest {
  private static DirectorSummary sent(DirectorSummary summary) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var writer = new FrameWriter(bytes);
    writer.write(new Message.Summary(summary));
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
    var older = new DirectorSummary("lb1", false, false, List.of());
    for (ServerUse use : List.of(rows, ServerUse.NONE)) {
      assertThat(sent(older.with(use)).use()).isEqualTo(use);
    }
    assertThat(sent(older).use()).isNull();
  }
}
