package dev.sluice.sync.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorHealthReport;
import dev.sluice.sync.DirectorHealthReport.Server;
import dev.sluice.sync.DirectorHealthReport.Service;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SiteDrainCommands;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class HealthCodecTest {
  private static final String DIRECTOR = "00000005 0b 00 0000 61";
  private static final String WEB = "0000000e 14 03 06 04 0050 00000000 c0000264";
  private static final String SERVER = "00000009 15 01 04 1f90 0a00000b";

  private static SyncMessage summary(@Nullable DirectorHealthReport health) {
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
            health,
            null,
            null,
            null,
            null,
            null,
            ClientArrivalReport.NONE,
            List.of(),
            List.of(),
            null));
  }

  @Test
  void aRoutersFullPriorityTravelsAsAnAddressOfOneByte() throws IOException {
    var router =
        new DirectorSummary.Router(
            51,
            DirectorSummary.State.MASTER,
            90,
            List.of(InetAddress.ofLiteral("192.0.2.10")),
            200,
            DirectorSummary.Impairment.NONE);
    SyncMessage sent = new SyncMessage.Summary(Samples.summary("a", false, false, List.of(router)));
    byte[] bytes = CodecTest.written(sent);
    assertThat(bytes).endsWith(4, 192, 0, 2, 10, 1, 200);
    assertThat(read(bytes)).containsExactly(sent);
  }

  private static List<SyncMessage> read(byte[] bytes) throws IOException {
    return CodecTest.read(new ByteArrayInputStream(bytes));
  }

  private static String head(int addresses, int answers, int services, int servers) {
    return "00000019 11 0000000000000007 %08x %08x %08x %08x"
        .formatted(addresses, answers, services, servers);
  }

  private static InetAddress address(Random random) {
    byte[] bytes = new byte[random.nextBoolean() ? 4 : 16];
    random.nextBytes(bytes);
    return Addresses.of(bytes);
  }

  private static Service service(Random random, int servers) {
    List<Server> all = new ArrayList<>();
    for (int i = 0; i < servers; i++) {
      all.add(
          new Server(
              new RealKey(address(random), random.nextInt(1 << 16)),
              random.nextBoolean(),
              random.nextBoolean(),
              random.nextBoolean(),
              random.nextBoolean(),
              random.nextBoolean()));
    }
    VirtualServer.Key key =
        random.nextInt(5) == 0
            ? VirtualServer.Key.ofMark(random.nextLong(1, 1L << 32), random.nextBoolean() ? 4 : 6)
            : new VirtualServer.Key(
                address(random),
                random.nextInt(1 << 16),
                random.nextBoolean() ? Protocol.TCP : Protocol.UDP);
    return new Service(key, random.nextBoolean(), random.nextBoolean(), all, random.nextBoolean());
  }

  private static DirectorHealthReport health(Random random, int services, int servers) {
    List<Service> all = new ArrayList<>();
    for (int i = 0; i < services; i++) {
      all.add(service(random, servers));
    }
    return new DirectorHealthReport(
        Set.of(address(random)), random.nextLong(), Set.of(random.nextLong()), all);
  }

  /** Its frames come first, and have types that earlier releases skip. */
  @Test
  void theBytesStayAsTheyAre() throws IOException {
    InetAddress vip = InetAddress.ofLiteral("192.0.2.100");
    var server =
        new Server(
            new RealKey(InetAddress.ofLiteral("10.0.0.11"), 8080), true, false, false, false, true);
    var web =
        new Service(
            new VirtualServer.Key(vip, 80, Protocol.TCP), true, true, List.of(server), false);
    CodecTest.same(
        head(1, 1, 1, 1)
            + "00000005 12 c0000264"
            + "00000009 13 0000000000000009"
            + WEB
            + SERVER
            + DIRECTOR
            + head(0, 0, 0, 0)
            + DIRECTOR
            + DIRECTOR,
        summary(new DirectorHealthReport(Set.of(vip), 7, Set.of(9L), List.of(web))),
        summary(new DirectorHealthReport(Set.of(), 7, Set.of(), List.of())),
        summary(null));
  }

  @Test
  void largeReportsArriveWhole() throws IOException {
    var random = new Random(1);
    for (SyncMessage sent :
        List.of(
            summary(health(random, 10_000, 10)),
            summary(health(random, 2, 20_000)),
            summary(health(random, 3, 0)))) {
      assertThat(read(CodecTest.written(sent)).equals(List.of(sent))).isTrue();
    }
  }

  @Test
  void oneBeyondTheLimitsIsNotSentInPart() throws IOException {
    var many = Collections.nCopies(FrameFormat.MAX_SERVICES + 1, service(new Random(1), 0));
    byte[] bytes =
        CodecTest.written(summary(new DirectorHealthReport(Set.of(), 0, Set.of(1L), many)));
    assertThat(read(bytes)).containsExactly(summary(null));
  }

  @Test
  void aBrokenPeerIsRefused() {
    CodecTest.refused(WEB, "out of sequence");
    CodecTest.refused(head(0, 0, 0, 0) + head(0, 0, 0, 0), "out of sequence");
    CodecTest.refused(head(0, 0, 1, -1), "it reports 4294967295 servers");
    CodecTest.refused(head(0, 0, 1 << 20, 0), "it reports 1048576 services");
    CodecTest.refused(head(0, 0, 1, 1) + WEB + SERVER + SERVER, "more servers");
    CodecTest.refused(head(0, 0, 1, 2) + WEB + SERVER + DIRECTOR, "fewer servers");
    CodecTest.refused(head(0, 0, 1, 1) + WEB + "00000009 15 01 10 1f90 0a00000b", "ends after");
  }

  @Test
  void aReportThatLacksAFrameIsNeverUsed() throws IOException {
    byte[] whole = CodecTest.written(summary(health(new Random(2), 3, 50)));
    int length;
    for (int at = 0; at < whole.length; at += length) {
      length = 4 + ByteBuffer.wrap(whole).getInt(at);
      byte[] without = Arrays.copyOf(whole, whole.length - length);
      System.arraycopy(whole, at + length, without, at, without.length - at);
      try {
        assertThat(read(without)).isEmpty();
      } catch (ProtocolException e) {
        assertThat(e).hasMessageStartingWith("it ");
      }
    }
  }

  @Test
  void anyBytesAreASummaryOrRefused() throws IOException {
    fuzz(0, 1_000);
  }

  @Test
  @Tag("rest")
  void anyBytesAreASummaryOrRefusedInTheOtherRounds() throws IOException {
    fuzz(1_000, 10_000);
  }

  private void fuzz(int from, int to) throws IOException {
    int refused = 0;
    for (int seed = from; seed < to; seed++) {
      var random = new Random(seed);
      SyncMessage sent = summary(health(random, random.nextInt(4), random.nextInt(4)));
      byte[] bytes = CodecTest.written(sent);
      assertThat(read(bytes)).containsExactly(sent);
      for (int i = 1 + random.nextInt(3); i > 0; i--) {
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      }
      try {
        assertThat(read(bytes)).hasSizeLessThan(5);
      } catch (ProtocolException e) {
        refused++;
        assertThat(e).hasMessageStartingWith("it ");
      }
    }
    assertThat(refused).isBetween((to - from) / 20, (to - from) * 19 / 20);
  }
}
