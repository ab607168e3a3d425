package dev.sluice.discovery;

import dev.sluice.config.model.service.ServerSource.Origin;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.SourceAddress;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/**
 * Asks DNS for servers. By TCP alone (RFC 7766): by UDP some name servers send a few records of
 * many without saying so, and the others would look removed.
 */
final class DnsLookup {
  private static final Path RESOLV_CONF = Path.of("/etc/resolv.conf");
  private static final int PATIENCE_MILLIS = 3000;

  /** Each may take a whole time-out, while the service has no server. */
  private static final int MOST_SKIPPED_TARGETS = 3;

  private static final String USE_A_FILE =
      "let a template tool write the servers to a file, and use it with 'real_server file'";

  private final Origin origin;
  private final List<InetSocketAddress> nameservers;
  private final List<SourceException> skippedTargets = new ArrayList<>();

  DnsLookup(Origin origin) {
    this.origin = origin;
    InetAddress named = origin.nameserver();
    this.nameservers =
        new ArrayList<>(
            (named == null ? nameservers(RESOLV_CONF) : List.of(named))
                .stream().map(at -> new InetSocketAddress(at, origin.nameserverPort())).toList());
  }

  /** Those that resolv.conf(5) names; without any, this machine. */
  static List<InetAddress> nameservers(Path resolvConf) {
    List<String> lines;
    try {
      // Any byte is a character of Latin-1, so that no comment can void the file.
      lines = Files.readAllLines(resolvConf, StandardCharsets.ISO_8859_1);
    } catch (IOException _) {
      lines = List.of();
    }
    List<InetAddress> found = new ArrayList<>();
    for (String line : lines) {
      String[] words = line.split("\\s+", 3);
      try {
        if (words.length > 1 && words[0].equals("nameserver")) {
          found.add(InetAddress.ofLiteral(words[1]));
        }
      } catch (IllegalArgumentException _) {
        // The C library passes over it, too.
      }
    }
    return found.isEmpty() ? List.of(InetAddress.getLoopbackAddress()) : found;
  }

  /** The servers of the name's A or AAAA records. */
  Listing hosts() throws SourceException {
    DnsAnswer answer = askOrigin(addressType());
    Name alias = answer.alias();
    if (alias != null && answer.records().isEmpty()) {
      throw new SourceException(
          "it is an alias of %s, for which the name server gives no %s record"
              .formatted(alias.toString(true), Type.string(addressType())),
          "check that name, and that the name server can look it up (Consul needs 'recursors')");
    }
    return listing(
        answer,
        DnsAnswer.addresses(answer.records()).stream()
            .map(address -> new FoundServer(address, 0, null, 0))
            .toList());
  }

  /**
   * The servers of the name's SRV records, of all priorities.
   *
   * @param last the last good list: its fallbacks stay while they cannot be looked up. Without one,
   *     targets that cannot be looked up are skipped; the next look reports them
   */
  Listing services(List<FoundServer> last) throws SourceException {
    DnsAnswer answer = askOrigin(Type.SRV);
    Map<Name, List<Record>> additional =
        answer.additional().stream()
            .filter(record -> record.getType() == addressType())
            .collect(Collectors.groupingBy(Record::getName));
    var byPriority =
        answer.services().stream()
            .collect(
                Collectors.groupingBy(SRVRecord::getPriority, TreeMap::new, Collectors.toList()));
    List<FoundServer> servers = new ArrayList<>();
    for (List<SRVRecord> group : byPriority.values()) {
      try {
        servers.addAll(targets(group, additional, last.isEmpty()));
      } catch (SourceException e) {
        if (servers.isEmpty()) {
          throw e;
        }
        // A fallback that cannot be looked up must not hold back news of the better servers.
        int best = servers.getFirst().priority();
        int failed = group.getFirst().getPriority();
        for (FoundServer old : last) {
          if (old.priority() + best >= failed) {
            servers.add(old.withPriority(old.priority() + best));
          }
        }
        break;
      }
    }
    if (servers.isEmpty() && !skippedTargets.isEmpty()) {
      throw skippedTargets.getFirst();
    }
    return listing(answer, servers);
  }

  private List<Record> askOrSkip(Name target) {
    if (skippedTargets.size() < MOST_SKIPPED_TARGETS) {
      try {
        return ask(target, addressType()).records();
      } catch (SourceException e) {
        skippedTargets.add(e);
      }
    }
    return List.of();
  }

  private List<FoundServer> targets(
      List<SRVRecord> group, Map<Name, List<Record>> additional, boolean maySkip)
      throws SourceException {
    boolean weighted = group.stream().anyMatch(service -> service.getWeight() > 0);
    List<FoundServer> servers = new ArrayList<>();
    for (SRVRecord service : group) {
      List<Record> hosts = additional.get(service.getTarget());
      if (hosts == null) {
        Name target = service.getTarget();
        hosts = maySkip ? askOrSkip(target) : ask(target, addressType()).records();
      }
      // RFC 2782: beside other weights 0 means "a very small chance", else "no preference".
      Integer weight = weighted ? Integer.valueOf(Math.max(1, service.getWeight())) : null;
      for (InetAddress address : DnsAnswer.addresses(hosts)) {
        servers.add(new FoundServer(address, service.getPort(), weight, service.getPriority()));
      }
    }
    return servers;
  }

  private static Listing listing(DnsAnswer answer, List<FoundServer> servers) {
    String fact = "its answer is as large as DNS allows, so it is probably cut off";
    return new Listing(servers, answer.full() ? new Listing.Doubt(fact, USE_A_FILE) : null);
  }

  private int addressType() {
    return origin.ipv6() ? Type.AAAA : Type.A;
  }

  private DnsAnswer askOrigin(int type) throws SourceException {
    DnsAnswer answer;
    try {
      answer = ask(Name.fromString(origin.name(), Name.root), type);
    } catch (TextParseException e) {
      throw new SourceException(
          "it is not a valid DNS name: " + e.getMessage(), "correct the name");
    }
    if (answer.code() == Rcode.NXDOMAIN) {
      throw new SourceException(
          "DNS has no such name", "write the fully qualified name: the search list is not used");
    }
    return answer;
  }

  /** The answer of the first name server that has one; it is asked first from then on. */
  private DnsAnswer ask(Name name, int type) throws SourceException {
    List<String> failures = new ArrayList<>();
    boolean declined = false;
    boolean truncated = false;
    for (int i = 0; i < nameservers.size(); i++) {
      InetSocketAddress at = nameservers.getFirst();
      String failure;
      try {
        DnsAnswer answer = exchange(at, name, type);
        if (answer.code() == Rcode.NOERROR || answer.code() == Rcode.NXDOMAIN) {
          return answer;
        }
        failure = "it answers " + Rcode.string(answer.code()) + " for " + name.toString(true);
        declined = true;
      } catch (DnsAnswer.Truncated e) {
        failure = String.valueOf(e.getMessage());
        truncated = true;
      } catch (EOFException _) {
        failure = "it closed the connection";
      } catch (IOException | SyscallException e) {
        failure = String.valueOf(e.getMessage());
      }
      failures.add(Addresses.endpoint(at.getAddress(), at.getPort()) + ": " + failure);
      nameservers.addLast(nameservers.removeFirst());
    }
    if (truncated) {
      throw new SourceException(
          "its records do not fit into one answer (" + String.join("; ", failures) + ")",
          USE_A_FILE);
    }
    if (declined) {
      throw new SourceException(
          "no name server resolves it (" + String.join("; ", failures) + ")",
          "see why in the name server's log, or choose a name server that has the zone with 'nameserver ADDRESS'");
    }
    throw new SourceException(
        "no name server answers (" + String.join("; ", failures) + ")",
        "check the name server, which must be reachable over TCP");
  }

  private static DnsAnswer exchange(InetSocketAddress at, Name name, int type) throws IOException {
    Message query = Message.newQuery(Record.newRecord(name, type, DClass.IN));
    byte[] question = query.toWire();
    try (var socket = new Socket(Proxy.NO_PROXY)) {
      InetAddress from = SourceAddress.to(at.getAddress());
      if (from != null) {
        socket.bind(new InetSocketAddress(from, 0));
      }
      socket.connect(at, PATIENCE_MILLIS);
      socket.setSoTimeout(PATIENCE_MILLIS);
      ByteBuffer framed = ByteBuffer.allocate(2 + question.length);
      socket
          .getOutputStream()
          .write(framed.putShort((short) question.length).put(question).array());
      var in = new DataInputStream(socket.getInputStream());
      byte[] answer = new byte[in.readUnsignedShort()];
      in.readFully(answer);
      return DnsAnswer.parse(answer, query);
    }
  }
}
