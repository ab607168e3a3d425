package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.lab.ExternalCommand;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.plane.xdp.ClientAddressTest.Family;
import dev.sluice.plane.xdp.ModelServer.Cookies;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.options.PlaneOptions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Whatever segments a client sends, the stream that its server reassembles begins with our PROXY
 * header, and the only TOA that the server sees is ours. Packets get lost, servers use SYN cookies
 * and forget connections, and every second connection moves to another director. {@code
 * -Dsluice.seed=N} tries other sequences.
 */
@Tag("xdp")
@Tag("netns")
class ClientAddressPropertyTest {
  private static final long SEED = Long.getLong("sluice.seed", 57);
  private static final int CLIENTS = 150;
  private static final int STEPS = 40;

  /** Enough for a connection to move after each of its first ten steps. */
  private static final int FIRST_CLIENTS = 20;

  private record Setup(Family client, Family server, ClientAddress tells, SynProxy proxy) {
    ServiceTable table() {
      Real real =
          new Real(
              new RealKey(Rig.ip(server.server), 8080),
              1,
              ForwardingMethod.FULLNAT,
              0,
              0,
              Tunnel.ipip(),
              new FullNat(List.of(Rig.ip(server.local)), tells),
              Exclusion.NONE);
      return new ServiceTable(
          List.of(
              new ServiceTable.Service(
                  Rig.key(Protocol.TCP, client.vip, 80),
                  Scheduling.of("rr"),
                  Persistence.NONE,
                  Features.NONE.withSynProxy(proxy),
                  List.of(real))));
    }
  }

  private static List<Setup> setups() {
    List<Setup> all = new ArrayList<>();
    for (ClientAddress tells :
        List.of(ClientAddress.PROXY_V1, ClientAddress.PROXY_V2, ClientAddress.TOA)) {
      for (Family client : Family.values()) {
        all.add(new Setup(client, Family.IPV4, tells, SynProxy.OFF));
        all.add(new Setup(client, Family.IPV6, tells, SynProxy.OFF));
        all.add(new Setup(client, client, tells, SynProxy.ON));
      }
    }
    return all;
  }

  @Test
  void aServerLearnsNoAddressButItsClients() {
    playAll(0, FIRST_CLIENTS, 0);
  }

  @Test
  @Tag("rest")
  void aServerLearnsNoWrongAddressFromTheOtherClients() {
    playAll(FIRST_CLIENTS, CLIENTS, 30);
  }

  /** Plays these clients, of which more than so many must be served, in each setup. */
  private static void playAll(int first, int end, int served) {
    Assumptions.assumeTrue(Rig.isRoot(), "needs root");
    Assumptions.assumeTrue(ExternalCommand.find("ip").isPresent(), "needs iproute2");
    Assumptions.assumeTrue(ExternalCommand.find("ethtool").isPresent(), "needs ethtool");
    // Replies need a route to the client, so the test-run happens in the director's namespace.
    try (ForwardNet net = new ForwardNet()) {
      Random seeds = new Random(SEED);
      for (Setup setup : setups()) {
        for (Hook hook : Hook.values()) {
          long[] ofClients = LongStream.generate(seeds::nextLong).limit(CLIENTS).toArray();
          assertThat(net.inDirector(() -> play(setup, hook, ofClients, first, end)))
              .as("clients served with %s at %s", setup, hook)
              .isGreaterThan(served);
        }
      }
    }
  }

  /** How many clients got data through to their server. */
  private static long play(Setup setup, Hook hook, long[] seeds, int first, int end) {
    PlaneOptions options = Rig.options().withFullNat(true);
    try (Rig one = Rig.open(options);
        Rig other = Rig.open(options)) {
      one.apply(setup.table());
      other.apply(setup.table());
      List<Client> clients = new ArrayList<>();
      for (int i = first; i < end; i++) {
        Client client = new Client(setup, hook, 9950 + i, new Random(seeds[i]));
        client.run(one, i % 2 == 0 ? STEPS : 1 + i / 2 % 10);
        clients.add(client);
      }
      var _ =
          other
              .plane
              .connectionStore()
              .insert(FullNatTakeoverTest.shared(one.plane.connectionStore()));
      for (int i = 1; i < clients.size(); i += 2) {
        clients.get(i).run(other, STEPS);
      }
      return clients.stream().filter(client -> client.served).count();
    }
  }

  /** One client port, and what its server makes of it. */
  private static final class Client {
    private final Setup setup;
    private final Hook hook;
    private final int port;
    private final Random random;
    private final byte[] ours;
    private final Reassembly reassembly = new Reassembly();

    /** By the local port. */
    private final Map<Integer, ModelServer> servers = new HashMap<>();

    private final List<byte[]> earlier = new ArrayList<>();
    private final StringBuilder story = new StringBuilder();

    /** The first byte after each SYN of this client, and after each SYN-ACK that it got. */
    private final List<Integer> firsts = new ArrayList<>();

    private final List<Integer> answers = new ArrayList<>(List.of(0));
    private final Cookies cookies;
    private boolean served;

    Client(Setup setup, Hook hook, int port, Random random) {
      this.setup = setup;
      this.hook = hook;
      this.port = port;
      this.random = random;
      // With TOA only the last cookie is guarded: docs/how-to/full-nat.md
      cookies =
          List.of(Cookies.values()).get(random.nextInt(setup.tells == ClientAddress.TOA ? 2 : 3));
      ours =
          setup.tells == ClientAddress.TOA
              ? setup.client.option(port)
              : setup.client.header(setup.tells, port);
    }

    void run(Rig rig, int steps) {
      story.append("on a director\n");
      try {
        for (int i = 0; i < steps; i++) {
          step(rig);
        }
      } catch (AssertionError e) {
        throw new AssertionError(
            "seed %d, %s at %s, port %d:\n%s%s"
                .formatted(SEED, setup, hook, port, story, e.getMessage()),
            e);
      }
    }

    private boolean oneIn(int n) {
      return random.nextInt(n) == 0;
    }

    private int recent(List<Integer> numbers) {
      return oneIn(5) ? numbers.get(random.nextInt(numbers.size())) : numbers.getLast();
    }

    private void step(Rig rig) {
      // With TOA a cookie is guarded only after a FIN or reset.
      if (oneIn(40) && !(setup.tells == ClientAddress.TOA && cookies != Cookies.NONE)) {
        story.append("the server forgets\n");
        servers.values().forEach(ModelServer::close);
      }
      byte[] ip =
          !earlier.isEmpty() && oneIn(8) ? earlier.get(random.nextInt(earlier.size())) : next();
      earlier.add(ip);
      story.append("client: ").append(text(Segment.of(ip))).append('\n');
      int payload = ip.length - Reassembly.header(ip);
      if (payload <= 24 || !oneIn(6)) {
        send(rig, ip);
        return;
      }
      int cut = 8 * random.nextInt(1, (payload + 7) / 8);
      int id = port * 64 + earlier.size();
      story.append("  in fragments at ").append(cut).append('\n');
      send(rig, Reassembly.fragment(ip, id, 0, cut));
      // The rest may overlap the first fragment, with the flags and options of another segment.
      boolean overlaps = oneIn(2);
      byte[] rest = overlaps ? next() : ip;
      send(
          rig,
          Reassembly.fragment(rest, id, overlaps ? 8 : cut, rest.length - Reassembly.header(rest)));
    }

    private byte[] next() {
      boolean syn = firsts.isEmpty() || oneIn(7);
      if (syn && (firsts.isEmpty() || oneIn(2))) {
        int[] edges = {
          0, Integer.MIN_VALUE, random.nextInt(), firsts.isEmpty() ? 0 : firsts.getLast()
        };
        firsts.add(edges[random.nextInt(edges.length)] + random.nextInt(-120, 120));
      }
      int flags =
          switch (syn ? -1 : random.nextInt(16)) {
            case -1 -> Frame.SYN | (oneIn(6) ? random.nextInt(64) : 0);
            case 0 -> Frame.RST;
            case 1 -> Frame.FIN | Frame.ACK;
            case 2, 3 -> ModelServer.URG | Frame.ACK;
            case 4 -> random.nextInt(256);
            default -> Frame.ACK;
          };
      int offset =
          switch (syn ? -1 : random.nextInt(12)) {
            case -1 -> -1;
            case 0, 1 -> -ours.length;
            case 2, 3 -> random.nextInt(-220, 0);
            case 4, 5 -> random.nextInt(120);
            case 6 -> random.nextInt();
            default -> 0;
          };
      byte[] data = new byte[oneIn(syn ? 2 : 4) ? 0 : random.nextInt(1, 200)];
      Arrays.fill(data, (byte) 'x');
      int acknowledges = recent(answers) + (oneIn(8) ? random.nextInt(-2, 3) : 0);
      if (!syn && oneIn(4)) {
        // A cookie stays valid if both numbers move alike, as the server counts them.
        acknowledges += offset + (setup.tells == ClientAddress.TOA ? 0 : ours.length);
      }
      byte[] ip =
          new Segment(
                  setup.client.client,
                  port,
                  setup.client.vip,
                  80,
                  recent(firsts) + offset,
                  acknowledges,
                  flags,
                  options(),
                  data)
              .packet();
      return withUrgentPointer(ip, oneIn(8) ? 0xffff : random.nextInt(60));
    }

    private static byte[] withUrgentPointer(byte[] ip, int pointer) {
      int at = Reassembly.header(ip);
      ByteBuffer b = ByteBuffer.wrap(ip).putShort(at + 18, (short) pointer);
      int sum = Ip4.sum(ip, at + 18, 2, ~b.getShort(at + 16) & 0xffff);
      return b.putShort(at + 16, (short) ~sum).array();
    }

    private byte[] options() {
      String[] kinds = {
        "01",
        "0101010101010101",
        "0101080a0000000b00000001",
        "fe080001c000024d",
        "fe14000120010db8000000000000000000000077",
        "220a0102030405060708",
        "1e040101",
        "050a0000000100000002",
        "0503fe",
        "0802",
        "%02x%02x".formatted(random.nextInt(256), random.nextInt(8))
      };
      ByteBuffer all = ByteBuffer.allocate(4 * (oneIn(3) ? 0 : random.nextInt(11)));
      while (all.hasRemaining()) {
        byte[] option = HexFormat.of().parseHex(kinds[random.nextInt(kinds.length)]);
        all.put(option, 0, Math.min(option.length, all.remaining()));
      }
      return all.array();
    }

    private static byte[] frame(byte[] ip) {
      return Reassembly.isIpv6(ip) ? Ip6.frame(ip) : Ip4.frame(ip);
    }

    private static boolean goesTo(byte[] ip, String address) {
      byte[] to = Frame.address(address);
      int end = Reassembly.header(ip);
      return Reassembly.isIpv6(ip) == (to.length == 16)
          && Arrays.equals(ip, end - to.length, end, to, 0, to.length);
    }

    private void send(Rig rig, byte[] sent) {
      Outcome out = rig.send(hook, frame(sent));
      if (!out.forwarded(hook)) {
        return;
      }
      byte[] ip = Arrays.copyOfRange(out.bytes(), 14, out.bytes().length);
      if (goesTo(ip, setup.client.client)) {
        if (ip[Reassembly.header(ip) + 13] == (Frame.SYN | Frame.ACK)) {
          answers.add((int) Segment.of(ip).sequence() + 1); // a cookie
        }
        return;
      }
      assertThat(goesTo(ip, setup.server.server)).isTrue();
      byte[] whole = oneIn(8) ? null : reassembly.add(ip);
      if (whole == null) {
        return;
      }
      int at = Reassembly.header(whole);
      if (whole.length != ip.length || !Arrays.equals(whole, ip)) {
        if ((whole[at + 12] & 0xf0) >> 2 > whole.length - at) {
          return;
        }
        whole = withRightChecksum(whole); // as a client that overlaps on purpose arranges it
      }
      deliver(rig, Segment.of(whole), Ip4.u16(whole, at + 18));
    }

    private static byte[] withRightChecksum(byte[] ip) {
      int at = Reassembly.header(ip);
      int addresses = Reassembly.isIpv6(ip) ? 32 : 8;
      int pseudo = Ip4.sum(ip, at - addresses, addresses, 0) + Ip4.TCP + ip.length - at;
      ByteBuffer b = ByteBuffer.wrap(ip).putShort(at + 16, (short) 0);
      return b.putShort(at + 16, (short) ~Ip4.sum(ip, at, ip.length - at, pseudo)).array();
    }

    private void deliver(Rig rig, Segment segment, int urgentPointer) {
      story.append("  at the server: ").append(text(segment)).append('\n');
      ModelServer server =
          servers.computeIfAbsent(segment.port(), _ -> new ModelServer(random, cookies));
      Segment answer = server.receive(segment, urgentPointer);
      check(server, segment);
      if (answer == null || oneIn(8)) {
        return;
      }
      story.append("  server: ").append(text(answer)).append('\n');
      Outcome out = rig.send(hook, frame(answer.packet()));
      if (out.dropped(hook)) {
        return;
      }
      if (hook == Hook.XDP && out.passed(hook)) {
        out = rig.sendBehind(out);
      }
      byte[] ip = Arrays.copyOfRange(out.bytes(), 14, out.bytes().length);
      int sequence = ByteBuffer.wrap(ip).getInt(Reassembly.header(ip) + 4);
      // Behind the SYN proxy the client goes on with its cookie's numbers.
      if ((answer.flags() & Frame.SYN) != 0 && (setup.proxy.equals(SynProxy.OFF) || oneIn(4))) {
        answers.add(sequence + 1);
      }
    }

    private void check(ModelServer server, Segment segment) {
      assertThat(ModelServer.options(segment, ModelServer.MULTIPATH)).isEmpty();
      assertThat(ModelServer.options(segment, ModelServer.TOA))
          .allSatisfy(option -> assertThat(option).as("TOA").isEqualTo(ours));
      byte[] stream = server.stream();
      Segment accepted = server.accepted();
      if (setup.tells != ClientAddress.TOA) {
        int known = Math.min(stream.length, ours.length);
        assertThat(Arrays.copyOf(stream, known)).as("stream").isEqualTo(Arrays.copyOf(ours, known));
        served |= stream.length > ours.length;
      } else if (accepted != null) {
        assertThat(ModelServer.options(accepted, ModelServer.TOA)).as("socket's TOA").hasSize(1);
        served |= stream.length > 0;
      }
    }

    private static String text(Segment s) {
      return "port %d seq %d ack %d flags %02x options %s, %d bytes"
          .formatted(
              s.port(),
              (int) s.sequence(),
              (int) s.acknowledges(),
              s.flags(),
              HexFormat.of().formatHex(s.options()),
              s.data().length);
    }
  }
}
