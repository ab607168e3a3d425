package dev.sluice.config.read.service;

import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.text.TextSpan;
import java.util.ArrayList;
import java.util.List;

/** {@code virtual_server_group} while it is read. */
public final class ServiceGroupBuilder {
  final String name;
  final TextSpan at;
  final List<VirtualServerGroup.Entry> entries = new ArrayList<>();
  boolean written;

  ServiceGroupBuilder(String name, TextSpan at) {
    this.name = name;
    this.at = at;
  }

  public VirtualServerGroup build() {
    return new VirtualServerGroup(name, entries);
  }
}
