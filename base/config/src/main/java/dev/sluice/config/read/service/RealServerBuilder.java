package dev.sluice.config.read.service;

import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.read.check.CheckerBuilder;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.TextSpan;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code real_server} while it is read. */
final class RealServerBuilder extends BlockValues {
  final InetAddress address;
  final int port;

  /** Not null: the block stands for all servers from there. */
  ServerSource.@Nullable Origin origin;

  /**
   * Whether it has a health check; the builders of its checks are let go once they are complete.
   */
  boolean checked;

  private @Nullable List<CheckerBuilder> checkers;

  RealServerBuilder(Values service, InetAddress address, int port, TextSpan at) {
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
    checked |= checker.checksHealth();
  }

  List<CheckerBuilder> checkers() {
    return checkers == null ? List.of() : checkers;
  }

  /** The checks of this server, which are let go here. */
  List<CheckerBuilder> takeCheckers() {
    List<CheckerBuilder> taken = checkers();
    checkers = null;
    return taken;
  }
}
