package dev.sluice.discovery;

import dev.sluice.config.model.service.ServerSource.Origin;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.SourceAddressSelector;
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
 * Resolves a DNS name to a list of real servers, from its A, AAAA or SRV records. {@link
 * ServerSourcePoller} creates a lookup for each poll, and the calls block that poller's thread.
 *
 * <p>Queries use only TCP (RFC 7766). Over UDP, some name servers send a few of many records
 * without setting the TC bit, and the missing servers would seem to have been removed.
 */
final class DnsServerResolver {
  private static final Path RESOLV_CONF = Path.of("/etc/resolv.conf");
  private static final int TIMEOUT_MILLIS = 3000;

  /**
   * The number of failed SRV targets after which no more targets are queried. Each failure may take
   * a full timeout, during which the service has no server.
   */
  private static final int MAX_SKIPPED_TARGETS = 3;

  private static final String USE_A_FILE =
      "let a template tool write the servers to a file, and use it with 'real_server file'";

  private final Origin origin;
  private final List<InetSocketAddress> nameservers;
  private final List<ServerSourceException> skippedTargets = new ArrayList<>();

  DnsServerResolver(Origin origin) {
    this.origin = origin;
    InetAddress named = origin.nameserver();
    this.nameservers =
        new ArrayList<>(
            (named == null ? nameservers(RESOLV_CONF) : List.of(named))
                .stream().map(at -> new InetSocketAddress(at, origin.nameserverPort())).toList());
  }

  /** Returns the name servers in resolv.conf(5), or the loopback address if it lists none. */
  static List<InetAddress> nameservers(Path resolvConf) {
    List<String> lines;
    try {
      // Latin-1 accepts any byte, so a comment in another encoding cannot make the file unreadable.
      lines = Files.readAllLines(resolvConf, StandardCharsets.ISO_8859_1);
    } catch (IOException _) {
      lines = List.of();
    }
    List<InetAddress> found = new ArrayList<>();
    for (String line : lines) {
      String[] tokens = line.split("\\s+", 3);
      try {
        if (tokens.length > 1 && tokens[0].equals("nameserver")) {
          found.add(InetAddress.ofLiteral(tokens[1]));
        }
      } catch (IllegalArgumentException _) {
        // The C library also skips an invalid address.
      }
    }
    return found.isEmpty() ? List.of(InetAddress.getLoopbackAddress()) : found;
  }

  /** Returns the servers of the name's A or AAAA records. */
  ServerListing resolveAddresses() throws ServerSourceException {
    DnsResponse response = queryOrigin(addressType());
    Name alias = response.alias();
    if (alias != null && response.records().isEmpty()) {
      throw new ServerSourceException(
          "it is an alias of %s, for which the name server gives no %s record"
              .formatted(alias.toString(true), Type.string(addressType())),
          "check that name, and that the name server can look it up (Consul needs 'recursors')");
    }
    return listing(
        response,
        DnsResponse.addresses(response.records()).stream()
            .map(address -> new DiscoveredServer(address, 0, null, 0))
            .toList());
  }

  /**
   * Returns the servers of the name's SRV records, of all priorities.
   *
   * @param last the last good list. Its fallback servers (those of a worse priority) are kept while
   *     they cannot be resolved. If the list is empty, targets that cannot be resolved are skipped,
   *     and the next poll reports them
   */
  ServerListing resolveSrv(List<DiscoveredServer> last) throws ServerSourceException {
    DnsResponse response = queryOrigin(Type.SRV);
    Map<Name, List<Record>> additional =
        response.additional().stream()
            .filter(record -> record.getType() == addressType())
            .collect(Collectors.groupingBy(Record::getName));
    var byPriority =
        response.srvRecords().stream()
            .collect(
                Collectors.groupingBy(SRVRecord::getPriority, TreeMap::new, Collectors.toList()));
    List<DiscoveredServer> servers = new ArrayList<>();
    for (List<SRVRecord> group : byPriority.values()) {
      try {
        servers.addAll(resolveTargets(group, additional, last.isEmpty()));
      } catch (ServerSourceException e) {
        if (servers.isEmpty()) {
          throw e;
        }
        // A fallback that cannot be resolved must not delay updates to the preferred servers.
        int best = servers.getFirst().priority();
        int failed = group.getFirst().getPriority();
        for (DiscoveredServer old : last) {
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
    return listing(response, servers);
  }

  private List<Record> queryOrSkip(Name target) {
    if (skippedTargets.size() < MAX_SKIPPED_TARGETS) {
      try {
        return query(target, addressType()).records();
      } catch (ServerSourceException e) {
        skippedTargets.add(e);
      }
    }
    return List.of();
  }

  private List<DiscoveredServer> resolveTargets(
      List<SRVRecord> group, Map<Name, List<Record>> additional, boolean maySkip)
      throws ServerSourceException {
    boolean weighted = group.stream().anyMatch(service -> service.getWeight() > 0);
    List<DiscoveredServer> servers = new ArrayList<>();
    for (SRVRecord service : group) {
      List<Record> hosts = additional.get(service.getTarget());
      if (hosts == null) {
        Name target = service.getTarget();
        hosts = maySkip ? queryOrSkip(target) : query(target, addressType()).records();
      }
      // In RFC 2782, weight 0 means "a very small chance" next to other weights, and "no
      // preference" if all weights are 0.
      Integer weight = weighted ? Integer.valueOf(Math.max(1, service.getWeight())) : null;
      for (InetAddress address : DnsResponse.addresses(hosts)) {
        servers.add(
            new DiscoveredServer(address, service.getPort(), weight, service.getPriority()));
      }
    }
    return servers;
  }

  private static ServerListing listing(DnsResponse response, List<DiscoveredServer> servers) {
    String fact = "its answer is as large as DNS allows, so it is probably cut off";
    return new ServerListing(
        servers,
        response.mayBeTruncated() ? new ServerListing.TruncationHint(fact, USE_A_FILE) : null);
  }

  private int addressType() {
    return origin.ipv6() ? Type.AAAA : Type.A;
  }

  private DnsResponse queryOrigin(int type) throws ServerSourceException {
    DnsResponse response;
    try {
      response = query(Name.fromString(origin.name(), Name.root), type);
    } catch (TextParseException e) {
      throw new ServerSourceException(
          "it is not a valid DNS name: " + e.getMessage(), "correct the name");
    }
    if (response.code() == Rcode.NXDOMAIN) {
      throw new ServerSourceException(
          "DNS has no such name", "write the fully qualified name: the search list is not used");
    }
    return response;
  }

  /**
   * Tries the name servers in order, and returns the first NOERROR or NXDOMAIN response. Later
   * queries of this lookup begin with the name server that sent it.
   */
  private DnsResponse query(Name name, int type) throws ServerSourceException {
    List<String> failures = new ArrayList<>();
    boolean declined = false;
    boolean truncated = false;
    for (int i = 0; i < nameservers.size(); i++) {
      InetSocketAddress at = nameservers.getFirst();
      String failure;
      try {
        DnsResponse response = exchange(at, name, type);
        if (response.code() == Rcode.NOERROR || response.code() == Rcode.NXDOMAIN) {
          return response;
        }
        failure = "it answers " + Rcode.string(response.code()) + " for " + name.toString(true);
        declined = true;
      } catch (DnsResponse.TruncatedException e) {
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
      throw new ServerSourceException(
          "its records do not fit into one answer (" + String.join("; ", failures) + ")",
          USE_A_FILE);
    }
    if (declined) {
      throw new ServerSourceException(
          "no name server resolves it (" + String.join("; ", failures) + ")",
          "see why in the name server's log, or choose a name server that has the zone with 'nameserver ADDRESS'");
    }
    throw new ServerSourceException(
        "no name server answers (" + String.join("; ", failures) + ")",
        "check the name server, which must be reachable over TCP");
  }

  private static DnsResponse exchange(InetSocketAddress at, Name name, int type)
      throws IOException {
    Message query = Message.newQuery(Record.newRecord(name, type, DClass.IN));
    byte[] queryBytes = query.toWire();
    try (var socket = new Socket(Proxy.NO_PROXY)) {
      InetAddress from = SourceAddressSelector.to(at.getAddress());
      if (from != null) {
        socket.bind(new InetSocketAddress(from, 0));
      }
      socket.connect(at, TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      ByteBuffer framed = ByteBuffer.allocate(2 + queryBytes.length);
      socket
          .getOutputStream()
          .write(framed.putShort((short) queryBytes.length).put(queryBytes).array());
      var in = new DataInputStream(socket.getInputStream());
      byte[] response = new byte[in.readUnsignedShort()];
      in.readFully(response);
      return DnsResponse.parse(response, query);
    }
  }
}
