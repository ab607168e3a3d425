package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stored command that drains a real server, or puts it into maintenance, without naming a
 * service. The director remembers the command so that it also applies to services that get this
 * server later.
 *
 * @param real the server as the operator typed it: a name, or an address with or without port
 * @param address the address of the servers that the command covers
 * @param value the state that the command gives these servers, encoded as in a change that is
 *     shared with peers
 * @param servers the servers to which the command has already been applied, as {@code REAL of
 *     SERVICE}
 * @param standIn true if the command and the override of its first server are only stored for
 *     0.4.0, in place of a drain in all services; otherwise null
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record AddressOrder(
    String real, String address, String value, List<String> servers, @Nullable Boolean standIn) {
  public AddressOrder {
    if (real == null || address == null || value == null || servers == null) {
      throw new IllegalArgumentException("a stored command for an address is incomplete");
    }
    servers = List.copyOf(servers);
  }
}
