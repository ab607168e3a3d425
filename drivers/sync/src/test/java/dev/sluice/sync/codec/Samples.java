package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Destination;
import dev.sluice.lvs.connection.SyncedConnection.LocalPort;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.lvs.connection.SyncedConnection.SipCall;
import dev.sluice.lvs.connection.SyncedConnection.TcpOffsets;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.ServiceDigests;
import dev.sluice.sync.SiteDrainCommands;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Connections and summaries for tests. */
final class Samples {
  static final Server WEB =
      new Server(
          new VirtualServer.Key(ip("192.0.2.1"), 443, Protocol.TCP),
          new RealKey(ip("10.0.0.11"), 8443),
          ForwardingMethod.NAT);

  static final Server WEB6 =
      new Server(
          new VirtualServer.Key(ip("2001:db8::1"), 443, Protocol.TCP),
          new RealKey(ip("10.0.0.11"), 443),
          ForwardingMethod.TUN);

  static final Server MARKED =
      new Server(
          VirtualServer.Key.ofMark(0xfffffff0L, 4),
          new RealKey(ip("10.0.0.12"), 0),
          ForwardingMethod.DR);

  static final SyncedConnection PLAIN =
      new SyncedConnection(WEB, 0, 0xc6336407L, 50_000, ConnectionState.ESTABLISHED, 150, null);

  static final SyncedConnection IPV6 =
      new SyncedConnection(
          WEB6,
          0x20010db8_00000000L,
          0xffffffff_ffffff07L,
          1,
          ConnectionState.FIN_WAIT,
          Integer.MAX_VALUE,
          null);

  static final SyncedConnection TEMPLATE =
      new SyncedConnection(WEB, 0, 0xc6336400L, 0, ConnectionState.TEMPLATE_ASSURED, -500, null);

  static final SyncedConnection CALL =
      new SyncedConnection(
          WEB, 0, 0xc6336407L, 0, ConnectionState.TEMPLATE, 7, new SipCall("a84b4c76e66710@pc33"));

  static final SyncedConnection DESTINATION =
      new SyncedConnection(
          MARKED,
          0,
          0xffffffffL,
          65_535,
          ConnectionState.UDP,
          0,
          new Destination(Protocol.UDP, ip("192.0.2.9"), 53));

  private static final Server FAR =
      new Server(WEB.service(), new RealKey(ip("10.9.0.11"), 8443), ForwardingMethod.FULLNAT);

  static final LocalPort PORT =
      new LocalPort(
          ip("10.0.0.1"),
          61_000,
          Protocol.TCP,
          8443,
          new TcpOffsets(-7, 0x7fffffff, 28, -9, 0x72, 0x80000000, 5, -3, 0x3c1c),
          null);

  /** With full NAT. */
  static final SyncedConnection FULL =
      new SyncedConnection(FAR, 0, 0xc6336407L, 50_001, ConnectionState.FIN_WAIT, 3, PORT);

  /** And a firewall mark, from the longest addresses. */
  static final SyncedConnection FULL_MARKED =
      new SyncedConnection(
          new Server(
              VirtualServer.Key.ofMark(9, 6),
              new RealKey(ip("2001:db8:5::1"), 0),
              ForwardingMethod.FULLNAT),
          1,
          2,
          3,
          ConnectionState.UDP,
          0,
          new LocalPort(
              ip("2001:db8:5::2"),
              1024,
              Protocol.UDP,
              53,
              new TcpOffsets(0, 0, 0, 0, 0, 0, 0, 0, 0),
              new Destination(Protocol.UDP, ip("2001:db8:9::9"), 53)));

  static final List<SyncedConnection> ALL = List.of(PLAIN, IPV6, TEMPLATE, CALL, DESTINATION);

  private Samples() {}

  static InetAddress ip(String text) {
    return InetAddress.ofLiteral(text);
  }

  /** Random connections of up to this number of servers. */
  static List<SyncedConnection> random(Random random, int count, int servers) {
    var all = new ArrayList<SyncedConnection>(count);
    for (int i = 0; i < count; i++) {
      SyncedConnection like = ALL.get(random.nextInt(ALL.size()));
      Server server =
          new Server(
              like.server().service(),
              new RealKey(like.server().real().address(), random.nextInt(servers)),
              like.server().method());
      boolean ipv6 = server.service().ipv6();
      all.add(
          new SyncedConnection(
              server,
              ipv6 ? random.nextLong() : 0,
              ipv6 ? random.nextLong() : random.nextInt() & 0xffff_ffffL,
              random.nextInt(65_536),
              ConnectionState.of(random.nextInt(31)),
              random.nextInt(),
              like.detail()));
    }
    return all;
  }

  /** A summary that describes only VRRP instances. */
  static DirectorSummary summary(
      String name,
      boolean handingOver,
      boolean assistingHandover,
      List<DirectorSummary.Router> routers) {
    return new DirectorSummary(
        name,
        handingOver,
        assistingHandover,
        DirectorSummary.SyncDaemon.UNKNOWN,
        routers,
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
        null);
  }

  /** A report without problem codes, Kubernetes state, file digests or revision. */
  static PeerReport report(
      String version,
      List<String> trouble,
      int troubleCount,
      @Nullable ServiceDigests services,
      PeerReport.@Nullable Quorums quorums) {
    return new PeerReport(
        version,
        trouble,
        troubleCount,
        List.of(),
        services,
        quorums,
        null,
        Map.of(),
        null,
        Set.of(),
        null);
  }
}
