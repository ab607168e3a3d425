package dev.sluice.plane.xdp;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.bpf.ClsactFilter;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.lvs.connection.PlaneSyncSettings.CookieKey;
import dev.sluice.lvs.connection.PlaneSyncSettings.Recipient;
import dev.sluice.lvs.connection.SipHashKey;
import dev.sluice.lvs.connection.SyncRecord;
import dev.sluice.lvs.connection.SyncRecord.Kind;
import dev.sluice.lvs.connection.SyncRecordServerCache;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.plane.xdp.PortRig.Family;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.DeviceTable;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.maps.PlanePrograms.Part;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** A master that sends records over a real network, and a backup that is given them. */
final class RecordRig implements AutoCloseable {
  static final SipHashKey KEY = new SipHashKey(1, 2);
  static final List<CookieKey> COOKIE_KEYS = List.of(new CookieKey(1, new SipHashKey(3, 4)));
  static final byte[] NONE = {};

  private static final int LOOPBACK = 1;
  private static final int PORT = 8849;
  private static final int UDP = 17;

  final Rig master = Rig.open(Rig.options().withFullNat(true));
  final Rig backup = Rig.open(Rig.options().withFullNat(true));
  final Hook hook;
  final Family family;
  private final ForwardNet net;
  private final SyncRecordServerCache servers = new SyncRecordServerCache();

  /** The recipient's channel, from the next {@link #sendTo} on. */
  long channel = SyncRecord.newChannel(77);

  /** Whether the master's records and copies have stamps. Those of 0.4.0 have none. */
  private boolean hasStamps = true;

  /** The length of the IP packet of the last record of a connection. */
  int packetBytes;

  /** The kind of the probe that ended the last {@link #records}. */
  Kind probe = Kind.CONNECTION;

  /** Whether {@link #records} requires numbers without gaps. */
  boolean checksNumbers;

  /** The last number that each processor has sent. */
  private final Map<Integer, Integer> numbers = new HashMap<>();

  private RecordRig(ForwardNet net, Hook hook, Family family) {
    this.net = net;
    this.hook = hook;
    this.family = family;
    for (Rig rig : List.of(master, backup)) {
      rig.plane.maps().programs().enableIpv6();
      var devices = new DeviceTable(rig.plane.maps().devices);
      devices.write(net.toClients, new MacAddress(2), Layout.DEVICE_XMIT);
      devices.write(LOOPBACK, new MacAddress(0), Layout.DEVICE_XMIT | Layout.DEVICE_SENDER);
    }
    sendTo(family);
    backup.plane.configureSyncRecords(new PlaneSyncSettings(true, List.of(), COOKIE_KEYS));
    backup.plane.maps().programs().ensureLoaded(Set.of(Part.MIGRATION, Part.MIGRATION_PORTS));
    attach();
  }

  /** Runs a test in the director's namespace. */
  static void run(ForwardNet net, Hook hook, Family family, Consumer<RecordRig> test) {
    boolean _ =
        net.inDirector(() -> {
          try (var rig = new RecordRig(net, hook, family)) {
            var _ = rig.records(); // those that the test before has left
            rig.numbers.clear();
            test.accept(rig);
          }
          return true;
        });
  }

  /** Has the records sent to an address of this family. */
  void sendTo(Family peers) {
    String network = peers == Family.IPV4 ? "10.2.0." : "2001:db8:2::";
    sendTo(network + 29, network + 254);
  }

  /** Has the records sent to this address, from this address of the director. */
  void sendTo(String address, String source) {
    var peer = new Recipient(Rig.ip(address), Rig.ip(source), PORT, channel, 0, KEY);
    master.plane.configureSyncRecords(new PlaneSyncSettings(true, List.of(peer), COOKIE_KEYS));
  }

  /** From now on, the backup hears from the master what 0.4.0 would send. */
  void sendWithoutStamps() {
    hasStamps = false;
    channel |= Layout.CHANNEL_WITHOUT_STAMPS;
    sendTo(family);
  }

  /** Scans a director's table, and returns all of its connections. */
  List<SyncedConnection> table(Rig director) {
    ConnectionStore store = director.plane.connectionStore();
    long _ = store.scan();
    List<SyncedConnection> all = store.readChanges(0, 0).connections();
    return hasStamps ? all : all.stream().map(RecordRig::withoutStamp).toList();
  }

  static SyncedConnection withoutStamp(SyncedConnection c) {
    return new SyncedConnection(
        c.server(), c.clientHigh(), c.clientLow(), c.clientPort(), c.state(), c.idle(), c.detail());
  }

  /** Gives the backup the master's whole table. */
  void copyTable() {
    var _ = backup.plane.connectionStore().insert(table(master));
  }

  void setClocks(double seconds) {
    master.plane.setClock(seconds);
    backup.plane.setClock(seconds);
  }

  void attach() {
    ClsactFilter.attachEgress(master.plane.maps().program("sluice_record"), LOOPBACK);
  }

  /** Until {@link #attach}, records do not leave. */
  void detach() {
    boolean _ = ClsactFilter.detachEgress(LOOPBACK);
  }

  void apply(ServiceTable table) {
    master.apply(table);
    backup.apply(table);
  }

  /** A segment of a client, whose first byte is number 101. */
  Segment request(int client, int flags, long acknowledges, byte... data) {
    long first = flags == Frame.SYN ? 100 : 101;
    return new Segment(
        family.clients + client, 4000, family.vip, 80, first, acknowledges, flags, NONE, data);
  }

  /** A segment without data from this port of a client. */
  Segment requestFrom(int client, int port, int flags) {
    long first = flags == Frame.SYN ? 100 : 101;
    return new Segment(
        family.clients + client, port, family.vip, 80, first, 501, flags, NONE, NONE);
  }

  byte[] frame(Segment segment) {
    byte[] ip = segment.packet();
    short type = (short) (family == Family.IPV6 ? 0x86dd : 0x0800);
    return ByteBuffer.allocate(14 + ip.length).putShort(12, type).put(14, ip).array();
  }

  /** Sends a segment; one that XDP hands up goes on through tc. */
  Outcome send(Rig rig, Segment segment) {
    byte[] frame = frame(segment);
    Outcome out = rig.send(hook, frame);
    if (hook == Hook.TC || !out.passed(hook) || out.bytes().length == frame.length) {
      return out;
    }
    Outcome behind = rig.sendBehind(out);
    return new Outcome(behind.forwarded(Hook.TC) ? 4 : 1, behind.bytes());
  }

  /** The packet that a segment becomes. */
  byte[] forward(Rig rig, Segment segment) {
    Outcome out = send(rig, segment);
    assertThat(out.forwarded(hook))
        .as("%s is forwarded: %s", segment, rig.plane.status().verdicts())
        .isTrue();
    return Arrays.copyOfRange(out.bytes(), 14, out.bytes().length);
  }

  /** The connections of the records since the last call; a probe shows that all have come. */
  List<SyncedConnection> records() {
    Outcome _ = Rig.run(master.plane.maps().program("sluice_probe"), Frame.tcp().bytes());
    List<SyncedConnection> found = new ArrayList<>();
    var heard = new ForwardNet.Received();
    for (int read = 0; ; read++) {
      net.await(heard, 0, read + 1);
      byte[] ip = heard.server.get(read);
      if (ip[ip[0] >> 4 == 6 ? 6 : 9] != UDP) {
        continue; // the SYN proxy greets its server
      }
      SyncRecord record = read(ip);
      Integer last = numbers.put(record.cpu(), record.sequence());
      if (checksNumbers) {
        assertThat(record.sequence())
            .isPositive()
            .isEqualTo(last == null ? record.sequence() : last + 1);
      }
      probe = record.kind();
      if (probe != Kind.CONNECTION) {
        assertThat(record.nanos())
            .isEqualTo(SharedMemory.getLong(master.plane.maps().config, Layout.Config.CLOCK_NANOS));
        return found;
      }
      packetBytes = ip.length;
      found.add(requireNonNull(record.connection(0, servers)));
    }
  }

  /** Gives the backup the new records, and returns them. */
  List<SyncedConnection> share() {
    List<SyncedConnection> records = records();
    // As the daemon does; records for servers that the backup does not use are left to its owner.
    List<SyncedConnection> left =
        backup.plane.connectionStore().insertSyncRecords(records, () -> 0);
    assertThat(backup.plane.connectionStore().insert(left).inserted()).isEqualTo(left.size());
    return records;
  }

  private SyncRecord read(byte[] ip) {
    boolean ipv6 = ip[0] >> 4 == 6;
    int udp = ipv6 ? 40 : 20;
    int addresses = ipv6 ? 32 : 8;
    int pseudo = Ip4.sum(ip, udp - addresses, addresses, UDP + ip.length - udp);
    assertThat(ipv6 || Ip4.sum(ip, 0, udp, 0) == 0xffff).as("IP's checksum").isTrue();
    assertThat(Ip4.sum(ip, udp, ip.length - udp, pseudo)).as("UDP's checksum").isEqualTo(0xffff);
    ByteBuffer bytes = ByteBuffer.wrap(ip);
    assertThat(bytes.getShort(udp + 16) & 0xffff)
        .as("what a device writes that still sums up the segment")
        .isEqualTo(~Ip4.sum(ip, udp, ip.length - udp, 0) & 0xffff);
    assertThat(bytes.getShort(udp + 2)).isEqualTo((short) PORT);
    SyncRecord record = requireNonNull(SyncRecord.of(bytes.position(udp + 8)));
    assertThat(SyncRecord.channelOf(bytes)).isEqualTo(channel);
    assertThat(record.isSignedBy(KEY)).isTrue();
    assertThatEveryFieldIsSigned(bytes.slice());
    return record;
  }

  private static void assertThatEveryFieldIsSigned(ByteBuffer payload) {
    boolean isShort = payload.limit() <= Layout.ShortRecord.SIZE;
    int first = isShort ? Layout.ShortRecord.PROCESSOR : Layout.Record.CHANNEL;
    for (int at = first; at < payload.limit(); at++) {
      ByteBuffer changed = ByteBuffer.allocate(payload.limit()).put(0, payload, 0, payload.limit());
      changed.put(at, (byte) ~payload.get(at));
      assertThat(requireNonNull(SyncRecord.of(changed)).isSignedBy(KEY)).isFalse();
    }
  }

  @Override
  public void close() {
    detach();
    master.close();
    backup.close();
  }
}
