package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import java.util.List;

/**
 * A drain or maintenance that names no service, and so covers those that are added later.
 *
 * @param real as it was typed: a name, or an address with or without port
 * @param address of the servers that it covers
 * @param value the state that it gives them, as a shared change has it
 * @param servers those that it has been applied to, as {@code REAL of SERVICE}
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record AddressOrder(String real, String address, String value, List<String> servers) {
  public AddressOrder {
    if (real == null || address == null || value == null || servers == null) {
      throw new IllegalArgumentException("a stored command for an address is incomplete");
    }
    servers = List.copyOf(servers);
  }
}
