package dev.sluice.plane.xdp;

import static dev.sluice.config.model.forwarding.FullNat.ClientAddress.HIDDEN;
import static dev.sluice.plane.xdp.Frame.ACK;
import static dev.sluice.plane.xdp.Frame.FIN;
import static dev.sluice.plane.xdp.Frame.SYN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.plane.xdp.PortRig.Family;
import dev.sluice.plane.xdp.Rig.Outcome;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Services and whole connections for the tests that use a {@link RecordRig}. */
record TwoDirectors(RecordRig rig) {
  /** A connection of client 1 that has come as far as the SYN-ACK, which only NAT forwards. */
  record Flow(Segment syn, Segment atServer, int server, long next) {
    Segment request(int flags) {
      return syn.next(syn.sequence() + 1, next, flags);
    }

    Segment reply(int flags) {
      return atServer.answer(501, atServer.sequence() + 1, flags);
    }
  }

  /** Applies a service with the servers 11 and 12, of which one may be drained. */
  void serve(ForwardingMethod method, int port, Persistence persistence, int drained) {
    serve(method, port, persistence, drained, Exclusion.DRAINED_WITHOUT_SESSIONS);
  }

  void serve(
      ForwardingMethod method, int port, Persistence persistence, int drained, Exclusion drain) {
    apply(port, "rr", persistence, Features.NONE, servers(method, HIDDEN, port, drained, drain));
  }

  void serveByLeastConnections(int drained) {
    List<Real> servers = servers(ForwardingMethod.DR, HIDDEN, 80, drained, Exclusion.DRAINED);
    apply(80, "wlc", Persistence.NONE, Features.NONE, servers);
  }

  void serveBehindSynProxy(ForwardingMethod method, ClientAddress header) {
    Features features = Features.NONE.withSynProxy(SynProxy.ON);
    apply(80, "rr", Persistence.NONE, features, servers(method, header, 80, 0, Exclusion.NONE));
  }

  private List<Real> servers(
      ForwardingMethod method, ClientAddress header, int port, int drained, Exclusion drain) {
    String network = rig.family == Family.IPV4 ? "10.2.0." : "2001:db8:2::";
    FullNat fullNat =
        method == ForwardingMethod.FULLNAT
            ? new FullNat(List.of(Rig.ip(network + 254)), header)
            : FullNat.PLAIN;
    List<Real> servers = new ArrayList<>();
    for (int n : List.of(11, 12)) {
      int lastByte = rig.family == Family.IPV4 ? n : Integer.parseInt("" + n, 16);
      var key = new RealKey(Rig.ip(network + n), port);
      var real = new Real(key, 1, method, 0, 0, Tunnel.ipip(), fullNat, Exclusion.NONE);
      servers.add(lastByte == drained ? real.withExclusion(drain) : real);
    }
    return servers;
  }

  private void apply(
      int port, String scheduler, Persistence persistence, Features features, List<Real> servers) {
    var key = Rig.key(Protocol.TCP, rig.family.vip, port);
    rig.apply(
        new ServiceTable(
            List.of(
                new ServiceTable.Service(
                    key, Scheduling.of(scheduler), persistence, features, servers))));
  }

  void serve(ForwardingMethod method) {
    serve(method, 80, Persistence.NONE, 0);
  }

  Persistence sticky() {
    return new Persistence(600, rig.family == Family.IPV4 ? 32 : 128);
  }

  /** Sends a SYN, and with NAT its SYN-ACK. */
  Flow begin(Rig director, int clientPort, int port, long first) {
    var syn =
        new Segment(
            rig.family.clients + 1,
            clientPort,
            rig.family.vip,
            port,
            first,
            0,
            SYN,
            RecordRig.NONE,
            RecordRig.NONE);
    Outcome out = rig.send(director, syn);
    assertThat(out.forwarded(rig.hook)).as("the SYN is forwarded").isTrue();
    // A tunnel adds a header, and leaves the segment as it is.
    boolean tunneled = out.bytes()[rig.family == Family.IPV4 ? 23 : 20] != Protocol.TCP.number();
    Segment atServer =
        tunneled ? syn : Segment.of(Arrays.copyOfRange(out.bytes(), 14, out.bytes().length));
    long next = 501;
    if (!Rig.ip(atServer.to()).equals(Rig.ip(rig.family.vip))) {
      Segment synAck = atServer.answer(500, atServer.sequence() + 1, SYN | ACK);
      next = Segment.of(rig.forward(director, synAck)).sequence() + 1;
    }
    return new Flow(syn, atServer, out.server(), next);
  }

  Flow open(Rig director, int clientPort, long first) {
    Flow flow = begin(director, clientPort, 80, first);
    send(director, flow.request(ACK));
    return flow;
  }

  /** Opens a connection behind the SYN proxy, which passes some SYNs on a reused port on. */
  Flow connect(Rig director, long first) {
    Segment syn = rig.request(1, SYN, 0).next(first, 0, SYN);
    Segment response = Segment.of(rig.forward(director, syn));
    if (response.flags() == SYN) {
      Segment synAck = response.answer(500, response.sequence() + 1, SYN | ACK);
      var flow =
          new Flow(syn, response, 0, Segment.of(rig.forward(director, synAck)).sequence() + 1);
      send(director, flow.request(ACK));
      return flow;
    }
    long next = response.sequence() + 1;
    Segment atServer = Segment.of(rig.forward(director, syn.next(first + 1, next, ACK)));
    var flow = new Flow(syn, atServer, 0, next);
    send(director, atServer.answer(500, atServer.sequence() + 1, SYN | ACK));
    send(director, flow.request(ACK));
    return flow;
  }

  /** Sends the client's FIN, and with NAT the server's. */
  void close(Rig director, Flow flow) {
    send(director, flow.request(FIN | ACK));
    if (!Rig.ip(flow.atServer.to()).equals(Rig.ip(rig.family.vip))) {
      send(director, flow.reply(FIN | ACK));
    }
  }

  void send(Rig director, Segment segment) {
    byte[] _ = rig.forward(director, segment);
  }

  static void insert(Rig director, List<SyncedConnection> connections) {
    var _ = director.plane.connectionStore().insert(connections);
  }

  static List<String> states(Rig director) {
    return director.plane.connections(100).stream()
        .filter(c -> c.clientPort() != 0)
        .map(DataPlane.Connection::state)
        .toList();
  }
}
