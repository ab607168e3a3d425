package dev.sluice.config.model.service;

import dev.sluice.config.model.check.Checker;
import java.net.InetAddress;

/** The same check of another server. */
final class CheckerCopy {
  private final InetAddress from;
  private final int fromPort;
  private final InetAddress to;
  private final int toPort;

  private CheckerCopy(InetAddress from, int fromPort, InetAddress to, int toPort) {
    this.from = from;
    this.fromPort = fromPort;
    this.to = to;
    this.toPort = toPort;
  }

  /** What asks the first server will ask the second one; what asks elsewhere still does. */
  static Checker of(Checker checker, InetAddress from, int fromPort, InetAddress to, int toPort) {
    return new CheckerCopy(from, fromPort, to, toPort).copy(checker);
  }

  private Checker copy(Checker checker) {
    return switch (checker) {
      case Checker.Tcp c ->
          new Checker.Tcp(copy(c.connection()), c.halfOpen(), c.pace(), c.anyAnswer());
      case Checker.Http c ->
          new Checker.Http(
              copy(c.connection()),
              c.pace(),
              c.tls(),
              c.virtualHost(),
              c.version(),
              c.fastRecovery(),
              c.urls());
      case Checker.Greeting c ->
          new Checker.Greeting(
              c.application(),
              copy(c.connection()),
              c.tls(),
              c.serverName(),
              c.user(),
              c.password(),
              c.name(),
              c.pace());
      case Checker.Smtp c ->
          new Checker.Smtp(c.hosts().stream().map(this::copy).toList(), c.heloName(), c.pace());
      case Checker.Dns c -> new Checker.Dns(copy(c.connection()), c.type(), c.name(), c.pace());
      case Checker.Udp c ->
          new Checker.Udp(
              copy(c.connection()),
              c.payload(),
              c.requireReply(),
              c.reply(),
              c.minReplyLength(),
              c.maxReplyLength(),
              c.advisory(),
              c.pace());
      case Checker.Ping c -> new Checker.Ping(copy(c.connection()), c.pace());
      case Checker.FileValue _, Checker.Misc _ -> checker;
    };
  }

  private Checker.Connection copy(Checker.Connection c) {
    return new Checker.Connection(
        c.address().equals(from) ? to : c.address(),
        c.port() == fromPort ? toPort : c.port(),
        c.bindAddress(),
        c.bindPort(),
        c.bindInterface(),
        c.fwmark(),
        c.timeout(),
        c.through(),
        c.tells());
  }
}
