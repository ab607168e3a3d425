package dev.sluice.plane.ipvs;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lab.LenientJson;
import dev.sluice.linux.netlink.GenericNetlink;
import dev.sluice.linux.netlink.GenericNetlink.Request;
import dev.sluice.linux.netlink.NetlinkReader;
import dev.sluice.linux.netlink.NetlinkWriter;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.golden.IpvsVectors;
import dev.sluice.lvs.golden.IpvsadmLine;
import dev.sluice.plane.ipvs.KernelServer.Method;
import dev.sluice.plane.ipvs.KernelSyncDaemon.Role;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** The codec against what ipvsadm sent, and what a real kernel took and answered. */
@Tag("golden")
class RecordedNetlinkTest {
  private static final InetAddress VIP = InetAddress.ofLiteral("10.9.9.9");
  private static final VirtualServer.Key WEB = new VirtualServer.Key(VIP, 80, Protocol.TCP);
  private static final Tunnel GUE = new Tunnel(Tunnel.Type.GUE, 6080, Tunnel.Checksum.CSUM);

  private static final KernelService HASHING =
      service("-A -t 10.9.9.9:80 -s sh -b sh-fallback,sh-port -p 600 -M 255.255.255.0");
  private static final KernelService SIP = service("-A -u 10.9.9.9:5060 -s rr -p 300 --pe sip");
  private static final KernelService ONE_PACKET = service("-A -u 10.9.9.9:53 -s rr -o");
  private static final KernelService IPV6 = service("-A -t [2001:db8:9::9]:80 -s mh");
  private static final KernelService MARK = service("-A -f 77 -s wlc");
  private static final KernelServer QUIET = server(11, Method.MASQ, 0, 0, 0, Tunnel.ipip());
  private static final KernelServer TUNNELLED = server(13, Method.TUNNEL, 2, 0, 0, GUE);
  private static final KernelSyncDaemon BACKUP =
      new KernelSyncDaemon(
          Role.BACKUP, "d0", 7, 1400, InetAddress.ofLiteral("224.0.0.90"), 9000, 5);

  /** By the recording's label. The other exchanges show errnos, which the codec does not read. */
  private static final Map<String, Request> REQUESTS =
      Map.ofEntries(
          Map.entry("GET_INFO", IpvsRequests.INFO),
          Map.entry("GET_CONFIG", IpvsRequests.TIMEOUTS),
          Map.entry("get one service", IpvsRequests.service(WEB)),
          Map.entry("dump services", IpvsRequests.SERVICES),
          Map.entry("dump dests of the service", IpvsRequests.servers(WEB)),
          Map.entry("dump daemons", IpvsRequests.DAEMONS),
          change(
              "add TCP service wrr",
              new KernelChange.AddService(service("-A -t 10.9.9.9:80 -s wrr"))),
          change(
              "edit: sh, sh-fallback+sh-port, persistent 600 mask /24",
              new KernelChange.EditService(HASHING)),
          change("UDP persistent with pe sip", new KernelChange.AddService(SIP)),
          change("UDP one-packet", new KernelChange.AddService(ONE_PACKET)),
          change(
              "IPv6 service mh, netmask attr = prefix length in host order",
              new KernelChange.AddService(IPV6)),
          change("fwmark service", new KernelChange.AddService(MARK)),
          change(
              "add dest masq weight 3",
              new KernelChange.AddServer(WEB, server(11, Method.MASQ, 3, 0, 0, Tunnel.ipip()))),
          change(
              "add dest droute weight 1 thresholds 100/50",
              new KernelChange.AddServer(WEB, server(12, Method.ROUTE, 1, 100, 50, Tunnel.ipip()))),
          change("add dest tunnel gue port 6080 csum", new KernelChange.AddServer(WEB, TUNNELLED)),
          change("edit dest: weight 0", new KernelChange.EditServer(WEB, QUIET)),
          change(
              "delete dest (only identifying attributes)",
              new KernelChange.DeleteServer(WEB, real(12))),
          change(
              "set timeouts tcp 1000, udp 100, tcpfin unchanged",
              new KernelChange.SetTimeouts(new ServiceTable.Timeouts(1000, 0, 100))),
          change("start master daemon d0 syncid 7", new KernelChange.StartDaemon(master(7))),
          change(
              "start backup daemon with group, port, ttl, maxlen",
              new KernelChange.StartDaemon(BACKUP)),
          change("stop master (only STATE given)", new KernelChange.StopDaemon(Role.MASTER)),
          change("stop backup", new KernelChange.StopDaemon(Role.BACKUP)),
          change("zero one service", new KernelChange.Zero(WEB)),
          change("zero all", new KernelChange.Zero(null)),
          change("delete service", new KernelChange.DeleteService(WEB)),
          change("flush all", new KernelChange.Flush()));

  /** Attributes that mean nothing when they are 0: a tunnel's, and a timeout. */
  private static final Set<String> OPTIONAL = Set.of("2.13", "2.14", "2.15", "5");

  /** Scheduler, flags, timeout and mask, which the kernel reads only of a new or edited service. */
  private static final Set<String> SETTINGS = Set.of("1.6", "1.7", "1.8", "1.9");

  @TestFactory
  Stream<DynamicTest> requestsAreThoseThatTheKernelTook() {
    return REQUESTS.entrySet().stream()
        .map(e ->
            DynamicTest.dynamicTest(
                e.getKey(),
                () -> {
                  byte[] recorded = bytes(exchange(e.getKey()).get("request").get("hex").text());
                  assertThat(meaning(message(e.getValue()))).isEqualTo(meaning(recorded));
                }));
  }

  @TestFactory
  Stream<DynamicTest> requestsAreThoseOfIpvsadm() {
    return IpvsVectors.lines(IpvsVectors.file("ipvsadm-requests.tsv")).stream()
        .filter(line -> !line.startsWith("#") && !line.isBlank())
        .map(line -> line.split("\t", -1))
        .map(row -> DynamicTest.dynamicTest(row[0] + ": " + row[1], () -> compare(row)));
  }

  private static void compare(String[] row) {
    byte[] ours = message(request(row[1], IpvsadmLine.of(row[0].substring("ipvsadm ".length()))));
    if (row[1].matches("NEW_DEST|DEL_SERVICE")) {
      String header = "%02x".formatted(Integer.parseInt(row[3])) + "00".repeat(15);
      Map<String, String> theirs = meaning(bytes(header + row[4]));
      theirs.keySet().removeAll(SETTINGS);
      assertThat(meaning(ours)).isEqualTo(theirs);
    } else {
      assertThat(HexFormat.of().formatHex(ours, NetlinkReader.HEADER, ours.length))
          .isEqualTo(row[4]);
    }
  }

  private static Request request(String command, IpvsadmLine line) {
    List<String> words = line.words();
    return switch (command) {
      case "GET_INFO" -> IpvsRequests.INFO;
      case "GET_SERVICE" -> IpvsRequests.SERVICES;
      case "GET_DEST" -> IpvsRequests.servers(WEB);
      case "GET_DAEMON" -> IpvsRequests.DAEMONS;
      case "NEW_SERVICE" -> IpvsRequests.of(new KernelChange.AddService(service(line)));
      case "DEL_SERVICE" -> IpvsRequests.of(new KernelChange.DeleteService(line.service()));
      case "NEW_DEST" ->
          IpvsRequests.of(new KernelChange.AddServer(line.service(), KernelServer.of(line.real())));
      case "ZERO" -> IpvsRequests.of(new KernelChange.Zero(null));
      case "NEW_DAEMON" ->
          IpvsRequests.of(new KernelChange.StartDaemon(master(Integer.parseInt(words.getLast()))));
      case "SET_CONFIG" -> {
        int[] t = words.stream().skip(1).mapToInt(Integer::parseInt).toArray();
        yield IpvsRequests.of(
            new KernelChange.SetTimeouts(new ServiceTable.Timeouts(t[0], t[1], t[2])));
      }
      default -> Assumptions.abort("no test makes " + command);
    };
  }

  @Test
  void servicesAreReadAsTheyWereWritten() {
    assertThat(answers("dump services", IpvsResponses::service))
        .extracting(s -> s.orElseThrow().service())
        .containsExactly(ONE_PACKET, HASHING, IPV6, SIP, MARK);
    assertThat(answers("get one service", IpvsResponses::service))
        .containsExactly(Optional.of(new KernelService.Listed(HASHING, KernelStats.NONE)));
  }

  @Test
  void serversAreReadAsTheyWereWritten() {
    assertThat(answers("dump dests of the service", IpvsResponses::server))
        .containsExactly(
            new KernelServer.Listed(TUNNELLED, 0, 0, 0, KernelStats.NONE),
            new KernelServer.Listed(QUIET, 0, 0, 0, KernelStats.NONE));
  }

  @Test
  void daemonsTimeoutsAndVersion() {
    InetAddress group = InetAddress.ofLiteral("224.0.0.81");
    assertThat(answers("dump daemons", IpvsResponses::daemon))
        .containsExactly(new KernelSyncDaemon(Role.MASTER, "d0", 7, 1472, group, 8848, 1), BACKUP);
    assertThat(answers("GET_CONFIG after", IpvsResponses::timeouts))
        .containsExactly(new ServiceTable.Timeouts(1000, 120, 100));
    assertThat(answers("GET_INFO", IpvsResponses::info))
        .containsExactly(new IpvsNetlinkClient.Summary("1.2.1", 4096));
  }

  /** The recorded statistics are all 0. */
  @Test
  void statisticsHaveSixtyFourBits() {
    var answer =
        new Request(
            5,
            out -> {
              int server = out.nest(IpvsAttribute.DEST);
              int stats = out.nest(IpvsAttribute.DEST_STATS64);
              for (int member = 1; member <= 11; member++) {
                int start = out.nest(member);
                out.u32(member).u32(member == 4 ? 1 : 0).end(start);
              }
              out.end(stats).attributeU32(IpvsAttribute.DEST_ACTIVE_CONNS, 7).end(server);
            });
    KernelServer.Listed read = IpvsResponses.server(reader(message(answer)));
    assertThat(read.stats().totals()).isEqualTo(new DataPlane.Counters(1, 2, 3, (1L << 32) + 4, 5));
    assertThat(read.stats().rates()).isEqualTo(new DataPlane.Counters(6, 7, 8, 9, 10));
    assertThat(read.active()).isEqualTo(7);
  }

  private static <T> List<T> answers(String label, Function<NetlinkReader, T> read) {
    List<T> all = new ArrayList<>();
    for (LenientJson reply : exchange(label).get("replies").items()) {
      if (reply.get("kind").text().equals("message")) {
        all.add(read.apply(reader(bytes(reply.get("hex").text()))));
      }
    }
    return all;
  }

  private static LenientJson exchange(String label) {
    return IpvsVectors.lines(IpvsVectors.file("netlink.jsonl")).stream()
        .filter(line -> line.startsWith("{\"label\": \"" + label + "\""))
        .map(LenientJson::parse)
        .findFirst()
        .orElseThrow(() -> new AssertionError("no exchange " + label));
  }

  /** Command, version and attributes by their path; their order means nothing to the kernel. */
  private static Map<String, String> meaning(byte[] message) {
    HexFormat hex = HexFormat.of();
    Map<String, String> all = new TreeMap<>();
    all.put("command", hex.formatHex(message, NetlinkReader.HEADER, NetlinkReader.HEADER + 4));
    NetlinkReader in = reader(message);
    while (in.nextAttribute()) {
      int type = in.attributeType();
      if (type > IpvsAttribute.DAEMON) {
        all.put("" + type, hex.formatHex(in.attributeBytes()));
        continue;
      }
      long outside = in.enter(0);
      while (in.nextAttribute()) {
        all.put(type + "." + in.attributeType(), hex.formatHex(in.attributeBytes()));
      }
      in.leave(outside);
    }
    all.entrySet().removeIf(e -> OPTIONAL.contains(e.getKey()) && e.getValue().matches("0+"));
    return all;
  }

  private static NetlinkReader reader(byte[] message) {
    NetlinkReader in = new NetlinkReader().over(MemorySegment.ofArray(message), message.length);
    assertThat(in.next()).isTrue();
    in.attributes(GenericNetlink.HEADER);
    return in;
  }

  private static byte[] message(Request request) {
    var out = new NetlinkWriter(MemorySegment.ofArray(new byte[1024]));
    request.write(out.begin(32, 0, 0));
    return out.finish().toArray(JAVA_BYTE);
  }

  private static byte[] bytes(String hex) {
    return HexFormat.of().parseHex(hex);
  }

  private static Map.Entry<String, Request> change(String label, KernelChange change) {
    return Map.entry(label, IpvsRequests.of(change));
  }

  private static KernelService service(String line) {
    return service(IpvsadmLine.of(line));
  }

  private static KernelService service(IpvsadmLine line) {
    return KernelService.of(Tables.service(line, List.of()));
  }

  private static KernelServer server(
      int number, Method method, int weight, long upper, long lower, Tunnel tunnel) {
    return new KernelServer(real(number), method, weight, upper, lower, tunnel);
  }

  private static RealKey real(int number) {
    return new RealKey(InetAddress.ofLiteral("10.2.0." + number), 80);
  }

  private static KernelSyncDaemon master(int id) {
    return new KernelSyncDaemon(Role.MASTER, "d0", id, 0, null, 0, 0);
  }
}
