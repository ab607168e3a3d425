package dev.sluice.config.read.service;

import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.text.TextSpan;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the addresses and firewall marks of one {@code virtual_server_group} block, which are
 * balanced as one service. {@link ServiceGroupLineParser} parses its lines.
 */
public final class ServiceGroupBuilder {
  final String name;
  final TextSpan at;
  final List<VirtualServerGroup.Entry> entries = new ArrayList<>();

  /** Whether the block has any lines, valid or not. */
  boolean hasLines;

  ServiceGroupBuilder(String name, TextSpan at) {
    this.name = name;
    this.at = at;
  }

  public VirtualServerGroup build() {
    return new VirtualServerGroup(name, entries);
  }
}
