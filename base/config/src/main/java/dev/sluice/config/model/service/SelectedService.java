package dev.sluice.config.model.service;

import dev.sluice.config.model.keyword.SetBy;
import java.util.List;

/**
 * A virtual server that is selected by a firewall mark or by a {@code virtual_server_group},
 * instead of by one address and port.
 *
 * @param matches the packets that count as carrying the mark
 * @param service all other settings; its address is the wildcard address and its port is 0
 */
public record SelectedService(
    Selector selector, VirtualServer service, @SetBy("match") List<MarkMatch> matches) {

  public SelectedService {
    matches = List.copyOf(matches);
  }

  /** The selector of the service. */
  public sealed interface Selector {
    /**
     * {@code virtual_server fwmark N}.
     *
     * @param ipVersion 4 or 6
     */
    record Mark(long mark, int ipVersion) implements Selector {}

    /** {@code virtual_server group NAME}. */
    record Group(String name) implements Selector {}
  }
}
