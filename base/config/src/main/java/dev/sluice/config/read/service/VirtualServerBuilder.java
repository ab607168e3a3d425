package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.ServiceKeywords.LB_ALGO;
import static dev.sluice.config.read.service.ServiceKeywords.MATCH;
import static dev.sluice.config.read.service.ServiceKeywords.PROTOCOL;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.BlockLines;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code virtual_server} while it is read. */
public final class VirtualServerBuilder extends BlockValues {
  /** The address, mark or group that names the service. */
  sealed interface Head {
    record Address(InetAddress address, int port) implements Head {}

    record Mark(long mark) implements Head {}

    record Group(String name) implements Head {}
  }

  final Head head;

  final List<RealServerBuilder> reals = new ArrayList<>();

  /** The lines of this service, where they do not depend on others. */
  @Nullable BlockLines lines;

  /** The equal service of an earlier load; then nothing else of this builder is set. */
  @Nullable KnownService known;

  /** The finished service. */
  @Nullable VirtualServer server;

  /** The same, where no message was due. */
  @Nullable VirtualServer completed;

  boolean unchecked;
  boolean unremarkable;

  VirtualServerBuilder(Values global, Head head, TextSpan at) {
    super(global, at);
    this.head = head;
  }

  /** With {@code fo} the other servers may be unfit for clients, so only a verdict may move any. */
  boolean hasStandbys() {
    return get(LB_ALGO).equals("fo");
  }

  /** A service by firewall mark needs no protocol. */
  boolean carriesTcp() {
    return get(PROTOCOL, Protocol.TCP) == Protocol.TCP;
  }

  /** Whether a {@code match} line of a service by firewall mark names TCP. */
  boolean matchesTcp() {
    return all(MATCH).stream().anyMatch(match -> match.protocol() == Protocol.TCP);
  }

  /** keepalived's way to name it in messages. */
  String label() {
    if (known != null) {
      return known.server().key().toString();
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
}
