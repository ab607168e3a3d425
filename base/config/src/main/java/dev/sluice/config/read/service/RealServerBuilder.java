package dev.sluice.config.read.service;

import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.read.check.CheckerBuilder;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the parsed values and health checks of one {@code real_server} block. {@link
 * RealServerResolver} turns it into the model after the file has been parsed.
 */
final class RealServerBuilder extends BlockValues {
  final InetAddress address;
  final int port;

  /**
   * The DNS name or file from which servers are discovered, or null for a fixed server. If it is
   * set, this block is the template for all discovered servers.
   */
  ServerSource.@Nullable Origin origin;

  /**
   * Whether the server has a health check. This remains valid after {@link #takeCheckers} has
   * released the checks.
   */
  boolean hasHealthCheck;

  private @Nullable List<CheckerBuilder> checkers;

  RealServerBuilder(ParsedValues service, InetAddress address, int port, TextSpan at) {
    super(service, at);
    this.address = address;
    this.port = port;
  }

  @Override
  protected boolean keepsPositions() {
    return false;
  }

  void add(CheckerBuilder checker) {
    if (checkers == null) {
      checkers = new ArrayList<>(1);
    }
    checkers.add(checker);
    hasHealthCheck |= checker.checksHealth();
  }

  List<CheckerBuilder> checkers() {
    return checkers == null ? List.of() : checkers;
  }

  /**
   * Returns the builders of this server's checks and drops the reference to them, so that they can
   * be garbage collected.
   */
  List<CheckerBuilder> takeCheckers() {
    List<CheckerBuilder> taken = checkers();
    checkers = null;
    return taken;
  }
}
