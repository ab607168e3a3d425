package dev.sluice.sync.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.PoolPolicy.Share;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.ConnectionAttemptCounts;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import dev.sluice.sync.DrainStatus;
import dev.sluice.sync.HandoverNotice;
import dev.sluice.sync.PrimaryChoice;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SiteState;
import dev.sluice.sync.SyncSnapshot.Gap;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CodecTest {
  private static final HexFormat HEX = HexFormat.of();

  static byte[] written(SyncMessage... messages) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var writer = new FrameWriter(bytes);
    for (SyncMessage message : messages) {
      writer.write(message);
    }
    writer.flush();
    return bytes.toByteArray();
  }

  static List<SyncMessage> read(InputStream in) throws IOException {
    var reader = new FrameReader();
    var messages = new ArrayList<SyncMessage>();
    while (true) {
      for (SyncMessage next = reader.next(); next != null; next = reader.next()) {
        messages.add(next);
      }
      try {
        reader.fill(in);
      } catch (EOFException _) {
        return messages;
      }
    }
  }

  private static List<SyncMessage> read(String hex) throws IOException {
    return read(new ByteArrayInputStream(HEX.parseHex(hex.replace(" ", ""))));
  }

  static void same(String hex, SyncMessage... messages) throws IOException {
    assertThat(HEX.formatHex(written(messages))).isEqualTo(hex.replace(" ", ""));
    assertThat(read(hex)).containsExactly(messages);
  }

  /** Other versions know these bytes: where they change, the version must. */
  @Test
  void everyFrameHasTheBytesOfVersionOne() throws IOException {
    same(
        "00000011 01 736c6365 0001 0001 0102030405060708",
        new SyncMessage.Hello(1, 1, 0x0102030405060708L));
    same("00000011 02 0000000000000007 0000000000000009", new SyncMessage.Ack(7, 9));
    same(
        "00000012 33 0000000000000007 0000000000000009 01",
        new SyncMessage.SyncRecordRequest(7, 9, true));
    assertThat(read("00000011 33 0000000000000007 0000000000000009"))
        .containsExactly(new SyncMessage.SyncRecordRequest(7, 9, false));
    same("00000009 46 0000000000000009", new SyncMessage.Clock(9));
    same(
        "0000001a 02 0000000000000007 0000000000000009 0000000000000005 02",
        new SyncMessage.Ack(7, 9, 5, Gap.PORTS));
    same(
        "00000021 04 0000000000000007 0000000000000001 0000000000000009 0000000000020000",
        new SyncMessage.Round(7, 1, 9, 1 << 17));
    same("00000001 03", new SyncMessage.NotReady());
    same(
        "00000001 50 00000001 51",
        new SyncMessage.TrafficOffer(),
        new SyncMessage.TrafficRequest());
    var shop = new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.10"), 80, Protocol.TCP);
    same(
        "00000015 52 06 04 0050 00000000 c000020a 00000007 00000009 00000001 53 00000001 53",
        new SyncMessage.Traffic(new ConnectionAttemptCounts(Map.of(shop, List.of(7, 9)))),
        new SyncMessage.Traffic(new ConnectionAttemptCounts(Map.of())));
    same(
        "00000019 04 0000000000000007 0000000000000001 0000000000000009",
        new SyncMessage.Round(7, 1, 9));
    same("00000001 08", new SyncMessage.RoundEnd());
    same("00000005 09 6e6f2021", new SyncMessage.Bye("no !"));
    String web = "00000015 05 06 02 04 04 01bb 20fb 00000000 c0000201 0a00000b";
    String web6 =
        "00000021 05 06 03 10 04 01bb 01bb 00000000 20010db8000000000000000000000001 0a00000b";
    String marked = "00000015 05 06 01 04 04 0000 0000 fffffff0 00000000 0a00000c";
    String entries =
        "01 00 c350 0000 0096 c6336407"
            + "04 09 0001 0001 7fffffff 20010db800000000 ffffffffffffff07"
            + "0f 08 0000 0000 fffffe0c c6336400"
            + "0e 02 0000 0000 0007 c6336407 0014 01"
            + "6138346234633736653636373130407063 3333"
            + "0b 02 ffff 0002 0000 ffffffff 0008 02 11 0035 c0000209";
    same(web + web6 + marked + "0000006d 07" + entries, new SyncMessage.Connections(Samples.ALL));
  }

  /** 0.4.0 skips the frame of stamps, and sends none. */
  @Test
  void stampsPrecedeTheirConnections() throws IOException {
    SyncedConnection plain = Samples.FULL;
    var stamped =
        new SyncedConnection(
            plain.server(), 0, plain.clientLow(), 1, plain.state(), 0, null, 0x0102030405060708L);
    String withoutStamp = "0000000d 07 04 00 0001 0000 0000 c6336407";
    String server = "00000015 05 06 04 04 04 01bb 20fb 00000000 c0000201 0a09000b";
    String frames = server + "00000009 49 0102030405060708" + withoutStamp;
    same(frames, new SyncMessage.Connections(List.of(stamped)));
    same("00000009 48 0000000000000009", new SyncMessage.StampClock(9));

    var next = (SyncMessage.Connections) read(frames + withoutStamp).getLast();
    assertThat(next.connections()).extracting(SyncedConnection::stamp).containsExactly(0L);
  }

  @Test
  void connectionsComeBackAsTheyWere() throws IOException {
    var random = new Random(1);
    for (int count : new int[] {1, 100, 5_000, 30_000}) {
      var sent =
          Samples.random(random, count, 1 + random.nextInt(2_000)).stream()
              .map(c ->
                  new SyncedConnection(
                      c.server(),
                      c.clientHigh(),
                      c.clientLow(),
                      c.clientPort(),
                      c.state(),
                      c.idle(),
                      c.detail(),
                      random.nextInt(3) * random.nextLong()))
              .toList();
      byte[] bytes =
          written(
              new SyncMessage.Round(1, 0, 2),
              new SyncMessage.Connections(sent),
              new SyncMessage.RoundEnd());
      var messages = read(new Drops(bytes, random));
      assertThat(messages.getFirst()).isEqualTo(new SyncMessage.Round(1, 0, 2));
      assertThat(messages.getLast()).isEqualTo(new SyncMessage.RoundEnd());
      var got = new ArrayList<SyncedConnection>();
      for (SyncMessage message : messages.subList(1, messages.size() - 1)) {
        got.addAll(((SyncMessage.Connections) message).connections());
      }
      assertThat(got).isEqualTo(sent);
    }
  }

  @Test
  void serversAreNumberedAfreshWhenThereAreTooMany() throws IOException {
    var bytes = new ByteArrayOutputStream();
    var writer = new FrameWriter(bytes);
    int count = FrameFormat.MAX_SERVERS + 10;
    for (int i = 0; i < count; i++) {
      writer.writeConnection(numbered(i));
    }
    writer.writeConnection(numbered(0));
    writer.flush();
    int[] got = {0};
    for (SyncMessage message : read(new ByteArrayInputStream(bytes.toByteArray()))) {
      for (SyncedConnection c : ((SyncMessage.Connections) message).connections()) {
        assertThat(c).isEqualTo(numbered(got[0]++ % count));
      }
    }
    assertThat(got[0]).isEqualTo(count + 1);
  }

  private static SyncedConnection numbered(int number) {
    var server =
        new SyncedConnection.Server(
            new dev.sluice.config.model.service.VirtualServer.Key(
                Samples.WEB.service().address(),
                1 + number / 65_536,
                Samples.WEB.service().protocol()),
            new dev.sluice.lvs.ServiceTable.RealKey(Samples.WEB.real().address(), number % 65_536),
            Samples.WEB.method());
    return new SyncedConnection(
        server, 0, number, 1, dev.sluice.lvs.connection.ConnectionState.UDP, 0, null);
  }

  /** A detail that the first releases do not know, so that they skip the connection. */
  @Test
  void aConnectionWithFullNatHasItsPort() throws IOException {
    String far = "00000015 05 06 04 04 04 01bb 20fb 00000000 c0000201 0a09000b";
    String marked =
        "0000002d 05 06 04 10 10 0000 0000 00000009"
            + "00000000000000000000000000000000 20010db8000500000000000000000001";
    String port =
        "06 04 00 ee48 20fb fffffff9 7fffffff 0000001c fffffff7 00000072 80000000 00000005"
            + "fffffffd 00003c1c 0a000001";
    String port6 =
        "11 10 13 0400 0035 00000000000000000000000000000000000000000000000000000000"
            + "00000000 00000000 20010db8000500000000000000000002 11 0035 20010db8000900000000000000000009";
    same(
        far
            + marked
            + "000000a8 07"
            + ("04 02 c351 0000 0003 c6336407 0030 03" + port)
            + ("0b 03 0003 0001 0000 0000000000000001 0000000000000002 004f 03" + port6),
        new SyncMessage.Connections(List.of(Samples.FULL, Samples.FULL_MARKED)));
    // With something behind it, as a later version may say more.
    assertThat(read(far + "00000042 07 04 02 c351 0000 0003 c6336407 0033 03" + port + "777777"))
        .containsExactly(new SyncMessage.Connections(List.of(Samples.FULL)));
  }

  /** A byte and a frame that the first releases skip. */
  @Test
  void aRemovedServerIsEncodedAsRemoved() throws IOException {
    var server =
        new SyncedConnection.Server(
            Samples.WEB.service(), Samples.WEB.real(), Samples.WEB.method(), true);
    var connection =
        new SyncedConnection(
            server, 0, 0xc6336407L, 50_000, Samples.PLAIN.state(), Samples.PLAIN.idle(), null);
    same(
        "00000016 05 06 02 04 04 01bb 20fb 00000000 c0000201 0a00000b 01"
            + "0000000d 07 01 00 c350 0000 0096 c6336407"
            + "00000016 0a 06 02 04 04 01bb 20fb 00000000 c0000201 0a00000b 01",
        new SyncMessage.Connections(List.of(connection)),
        new SyncMessage.ServerRemoved(server));
  }

  @Test
  void anImpairmentAndAWallClockRoundTrip() throws IOException {
    var web =
        new Router(51, State.MASTER, 150, List.of())
            .with(DirectorSummary.Impairment.MISSING_OBJECT);
    same(
        "00000005 0b 00 0001 61" + "00000007 0c 33 02 96 02 0002",
        new SyncMessage.Summary(Samples.summary("a", false, false, List.of(web))));
    same("00000009 47 0000000000000102", new SyncMessage.WallClock(258));
  }

  @Test
  void aRunningDrainAndAnUnhealthyVipRoundTrip() throws IOException {
    var site = new SiteState(true, false, false, true, 1, 2, true, true, new Share(50, true));
    var status = new DrainStatus(false, List.of(), false, null, site, true, null, List.of());
    same(
        "00000014 2a 08 00 00000000 79 00000001 00000002 00000032" + "00000005 0b 18 0000 61",
        new SyncMessage.Summary(
            new DirectorSummary(
                "a",
                false,
                false,
                DirectorSummary.SyncDaemon.INSTEAD_OF_LINK,
                List.of(),
                Set.of(),
                null,
                null,
                SiteDrainCommands.NONE,
                null,
                null,
                null,
                status,
                null,
                null,
                ClientArrivalReport.NONE,
                List.of(),
                List.of(),
                null)));
  }

  @Test
  void primariesAndServersWithoutTheVipRoundTrip() throws IOException {
    same(
        "0000000c 5b 0050 04 c000020a c0000216"
            + "0000000f 5a 01 0000000000000007 7220732074"
            + "00000005 0b 00 0000 61",
        new SyncMessage.Summary(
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
                List.of(new PrimaryChoice("s t", "r", true, 7)),
                List.of(
                    new ServerWithoutVip(
                        new VirtualServer.Key(address("192.0.2.10"), 80, Protocol.TCP),
                        address("192.0.2.22"))),
                null)));
  }

  @Test
  void servedAndMisdirectedClientsRoundTrip() throws IOException {
    var stray = new ClientArrivalReport.Misdirected(address("192.0.2.10"), "ab", true);
    same(
        "00000001 54" + "00000009 55 01 04 c000020a 6162" + "00000005 0b 00 0000 61",
        new SyncMessage.Summary(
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
                new ClientArrivalReport(true, List.of(stray)),
                List.of(),
                List.of(),
                null)));
  }

  @Test
  void onlyAMarkProvesThatEightAddressesAreAll() throws IOException {
    var eight = Collections.nCopies(8, address("192.0.2.100"));
    for (boolean marked : new boolean[] {false, true}) {
      var web =
          new Router(
              51, State.MASTER, 150, eight, 0, DirectorSummary.Impairment.NONE, marked, null);
      assertThat(web.listsAllAddresses()).isEqualTo(marked);
      same(
          "00000005 0b 00 0001 61"
              + (marked ? "0000002d" : "0000002c")
              + "0c 33 02 96"
              + "04 c0000264".repeat(8)
              + (marked ? "00" : ""),
          new SyncMessage.Summary(Samples.summary("a", false, false, List.of(web))));
    }
  }

  /** The field has the form of an address of three bytes, which older releases skip. */
  @Test
  void onlyCopiesIsSetOrClearOrAbsentAndDoesNotOutlastItsSummary() throws IOException {
    String director = "00000005 0b 00 0001 61";
    same(
        (director + "00000008 0c 33 01 64 03 000001")
            + (director + "00000004 0c 33 01 64")
            + (director + "00000008 0c 33 01 64 03 000000"),
        backup(true),
        backup(null),
        backup(false));
    assertThat(read(director + "00000008 0c 33 01 64 03 fffffe"))
        .as("flags of a later release")
        .containsExactly(backup(false));
    refused(director + "00000007 0c 33 01 64 03 0000", "an address that is cut off");
  }

  private static SyncMessage backup(@Nullable Boolean onlyCopies) {
    var web =
        new Router(
            51, State.BACKUP, 100, List.of(), 0, DirectorSummary.Impairment.NONE, true, onlyCopies);
    return new SyncMessage.Summary(Samples.summary("a", false, false, List.of(web)));
  }

  /** Frames that the first releases skip. */
  @Test
  void aDirectorsStatusRoundTrips() throws IOException {
    var web = new Router(51, State.MASTER, 150, List.of(address("192.0.2.100")));
    var web6 = new Router(52, State.FAULT, 255, List.of(address("2001:db8::1")));
    same(
        "00000008 0b 01 0002 6c627332"
            + "00000009 0c 33 02 96 04 c0000264"
            + "00000015 0c 34 03 ff 10 20010db8000000000000000000000001",
        new SyncMessage.Summary(Samples.summary("lbs2", true, false, List.of(web, web6))));
    same(
        "00000005 0b 02 0000 61",
        new SyncMessage.Summary(Samples.summary("a", false, true, List.of())));
    same(
        "00000024 30 07 000000000000 08" + "00".repeat(24) + "80 6279" + "00000005 0b 01 0000 61",
        new SyncMessage.Summary(
            new DirectorSummary(
                "a",
                true,
                false,
                DirectorSummary.SyncDaemon.UNKNOWN,
                List.of(),
                Set.of(),
                null,
                null,
                SiteDrainCommands.NONE,
                null,
                new HandoverNotice(HandoverNotice.Kind.DRAIN, "by", true, Set.of(51, 255)),
                null,
                null,
                null,
                null,
                ClientArrivalReport.NONE,
                List.of(),
                List.of(),
                null)));
    // What is announced, and the tables, come first, in frames that earlier releases pass over.
    same(
        "00000005 0d c0000264"
            + "0000001f 0e 0000000000000001 0000000000000002 0000000000000003 00000004 03 73"
            + "00000005 0b 04 0000 61",
        new SyncMessage.Summary(
            new DirectorSummary(
                "a",
                false,
                false,
                DirectorSummary.SyncDaemon.UNKNOWN,
                List.of(),
                Set.of(address("192.0.2.100")),
                List.of(new DirectorSummary.MaglevSummary("s", 1, 2, 3, 4, true, true)),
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
                null)));
    // So do the site, and the orders about sites.
    same(
        "00000002 0f 6e" + "0000000b 10 0000000000000007 01 73" + "00000005 0b 00 0000 61",
        new SyncMessage.Summary(
            new DirectorSummary(
                "a",
                false,
                false,
                DirectorSummary.SyncDaemon.UNKNOWN,
                List.of(),
                Set.of(),
                null,
                "n",
                new SiteDrainCommands(Map.of("s", new SiteDrainCommands.Command(true, 7))),
                null,
                null,
                null,
                null,
                null,
                null,
                ClientArrivalReport.NONE,
                List.of(),
                List.of(),
                null)));
  }

  private static InetAddress address(String text) {
    return InetAddress.ofLiteral(text);
  }

  @Test
  void additionsOfALaterVersionAreSkipped() throws IOException {
    // An unknown frame, a longer hello, an unknown method, an unknown state, an unknown detail.
    String later =
        "00000003 63 ffff"
            + "00000012 01 736c6365 0002 0001 0000000000000001 77"
            + "00000015 05 06 09 04 04 01bb 20fb 00000000 c0000201 0a00000b"
            + "00000016 05 06 02 04 04 01bb 20fb 00000000 c0000201 0a00000b 77"
            + "00000036 07"
            + "01 00 c350 0000 0096 c6336407"
            + "c8 00 c350 0001 0096 c6336407"
            + "01 02 c350 0001 0096 c6336407 0003 63 ffff"
            + "01 00 c350 0001 0096 c6336407";
    assertThat(read(later))
        .containsExactly(
            new SyncMessage.Hello(2, 1, 1), new SyncMessage.Connections(List.of(Samples.PLAIN)));
  }

  @Test
  void invalidFramesAreRejectedWithAReason() {
    String web = "00000015 05 06 02 04 04 01bb 20fb 00000000 c0000201 0a00000b";
    refused("47455420 2f", "it sent a frame of 1195725856 bytes");
    refused("00000000 01", "it sent a frame of 0 bytes");
    refused("ffffffff 01", "it sent a frame of 4294967295 bytes");
    refused("00000005 02 00000000", "it sent a frame of type 2 that ends after 4 bytes");
    refused("00000004 0c 33 02 96", "reported a VRRP instance out of sequence");
    refused("00000004 0b 00 ffff", "reports 65535 VRRP instances");
    refused("00000004 0b 00 0001 00000005 0c 33 02 96 04", "an address that is cut off");
    refused(
        "00000011 01 00000000 0001 0001 0102030405060708", "does not speak sluice's sync protocol");
    refused("0000000d 07 01 00 c350 0000 0096 c6336407", "invalid connection entry");
    refused(web + "0000000f 07 01 04 c350 ffffffff 0096 c6336407", "invalid connection entry");
    refused(web + "0000000d 07 01 10 c350 0000 0096 c6336407", "invalid connection entry");
    refused(web + "0000000c 07 01 00 c350 0000 0096 c63364", "ends after 11 bytes");
    refused(
        web + "00000019 07 01 01 c350 0000 0096 00000000000000000000000000000000",
        "between IPv4 and IPv6");
  }

  static void refused(String hex, String reason) {
    assertThatThrownBy(() -> read(hex))
        .isInstanceOf(ProtocolException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void aReasonIsOneLine() throws IOException {
    assertThat(read("00000006 09 610a1b62 80")).containsExactly(new SyncMessage.Bye("a  b\ufffd"));
    byte[] bytes = written(new SyncMessage.Bye("\u20ac".repeat(1_000)));
    assertThat(read(new ByteArrayInputStream(bytes)))
        .containsExactly(new SyncMessage.Bye("\u20ac".repeat(300)));
  }

  /** Any input gives messages or a reason, and takes little memory. */
  @Test
  void anyBytesAreMessagesOrRefused() throws IOException {
    fuzz(0, 2_000);
  }

  @Test
  @Tag("rest")
  void anyBytesAreMessagesOrRefusedInTheOtherRounds() throws IOException {
    fuzz(2_000, 20_000);
  }

  private void fuzz(int from, int to) throws IOException {
    int refused = 0;
    for (int seed = from; seed < to; seed++) {
      var random = new Random(seed);
      byte[] bytes =
          written(
              new SyncMessage.Hello(1, 1, 5),
              new SyncMessage.Summary(
                  Samples.summary(
                      "lb",
                      false,
                      false,
                      List.of(new Router(1, State.BACKUP, 1, List.of(address("192.0.2.1")))))),
              new SyncMessage.Round(1, 0, 2),
              new SyncMessage.Connections(Samples.random(random, random.nextInt(20), 5)),
              new SyncMessage.RoundEnd(),
              new SyncMessage.Bye("so long"));
      for (int i = 1 + random.nextInt(4); i > 0; i--) {
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      }
      try {
        assertThat(read(new Drops(bytes, random))).hasSizeLessThan(100);
      } catch (ProtocolException e) {
        refused++;
        assertThat(e).hasMessageStartingWith("it ");
      }
    }
    assertThat(refused).isBetween((to - from) / 20, (to - from) * 19 / 20);
  }

  /** Bytes as a network brings them: now few, now many. */
  private static final class Drops extends ByteArrayInputStream {
    private final Random random;

    Drops(byte[] bytes, Random random) {
      super(bytes);
      this.random = random;
    }

    @Override
    public synchronized int read(byte[] to, int offset, int length) {
      return super.read(to, offset, Math.min(length, 1 + random.nextInt(20_000)));
    }
  }
}
