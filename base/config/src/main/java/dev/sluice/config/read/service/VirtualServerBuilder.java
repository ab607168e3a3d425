package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.BasicServiceKeywords.LB_ALGO;
import static dev.sluice.config.read.service.BasicServiceKeywords.MATCH;
import static dev.sluice.config.read.service.BasicServiceKeywords.PROTOCOL;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.text.BlockSourceRange;
import dev.sluice.config.text.LineFault;
import dev.sluice.config.text.ReadBudget;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the parsed values and real servers of one {@code virtual_server} block. {@link
 * VirtualServerResolver} turns it into the model, and stores the result here for the lint checks
 * and for {@link ParsedServiceCache}. Only the loading thread uses it.
 */
public final class VirtualServerBuilder extends BlockValues {
  /** The address, mark or group that names the service. */
  sealed interface Head {
    record Address(InetAddress address, int port) implements Head {}

    record Mark(long mark) implements Head {}

    record Group(String name) implements Head {}
  }

  final Head head;

  /** The faults in the block's lines. */
  final List<LineFault> faults;

  final List<RealServerBuilder> reals = new ArrayList<>();

  /**
   * The source lines of this service, or null if it depends on other blocks and cannot be cached.
   */
  @Nullable BlockSourceRange lines;

  /**
   * The identical service from an earlier load, or null. If it is set, the block's body was
   * skipped, and this builder has no parsed values.
   */
  @Nullable CachedService cached;

  /** The finished service. */
  @Nullable VirtualServer server;

  /** The finished service if completing it caused no diagnostic, or else null. */
  @Nullable VirtualServer cacheableServer;

  boolean lacksHealthCheck;

  /**
   * Whether a cluster's service has the line {@code lost_server graceful}, which is also its
   * default.
   */
  boolean explicitlyGraceful;

  /** Whether {@link ServiceLint} found nothing that prevents caching this service. */
  boolean passedLint;

  /** Whether a {@code cluster} block precedes this block. */
  final boolean inCluster;

  final ReadBudget budget;

  /** What the budget had used when the body began, and what the body has then added to that. */
  long bytesBefore;

  long bodyBytes;

  VirtualServerBuilder(ParsedValues global, Head head, boolean inCluster, LineArguments header) {
    super(global, header.line());
    this.head = head;
    this.inCluster = inCluster;
    this.faults = header.diagnostics().blockFaults();
    this.budget = header.context().budget();
  }

  /**
   * Returns whether the scheduler is {@code fo} (failover). Its standby servers may be unable to
   * serve clients, so only the result of a health check may send clients to them.
   */
  boolean hasStandbys() {
    return get(LB_ALGO).equals("fo");
  }

  /**
   * Returns whether the service may carry TCP. That includes a service without a {@code protocol}
   * line, because one that is selected by a firewall mark needs none.
   */
  boolean carriesTcp() {
    return get(PROTOCOL, Protocol.TCP) == Protocol.TCP;
  }

  /** Returns whether one of the service's {@code match} lines selects TCP. */
  boolean matchesTcp() {
    return all(MATCH).stream().anyMatch(match -> match.protocol() == Protocol.TCP);
  }

  /** Returns the service's name for messages, in keepalived's format. */
  String label() {
    if (cached != null) {
      return cached.server().key().toString();
    }
    return switch (head) {
      case Head.Address(InetAddress address, int port) ->
          !has(PROTOCOL)
              ? Addresses.endpoint(address, port)
              : new VirtualServer.Key(address, port, get(PROTOCOL)).toString();
      case Head.Mark(long mark) -> "fwmark " + mark;
      case Head.Group(String name) -> "group " + name;
    };
  }

  /** Returns whether the block's first line names this address. */
  public boolean hasAddress(InetAddress address) {
    return head instanceof Head.Address named && named.address().equals(address);
  }

  /** Returns the addresses of the real servers. */
  public Stream<InetAddress> serverAddresses() {
    return cached == null
        ? reals.stream().map(real -> real.address)
        : cached.server().realServers().stream().map(RealServer::address);
  }

  /** Returns whether a firewall mark selects the service's packets. */
  public boolean hasMark() {
    return head instanceof Head.Mark;
  }
}
