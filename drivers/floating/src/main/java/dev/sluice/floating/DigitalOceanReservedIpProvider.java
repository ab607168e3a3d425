package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.linux.Addresses;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Moves a DigitalOceanReservedIpProvider Reserved IP to this director's droplet, and waits for the
 * resulting action to finish. The API is described at https://github.com/digitalocean/openapi. See
 * {@link FloatingIpProvider} for callers and threading.
 */
final class DigitalOceanReservedIpProvider implements FloatingIpProvider {
  private static final int MAX_PAGES = 100;

  /** How long an action may be unknown before the move is requested again. */
  private static final long UNKNOWN_NANOS = 15_000_000_000L;

  private final BearerTokenApiClient api;
  private final InstanceMetadataClient metadata;
  private final String address;
  private @Nullable String dropletId;

  DigitalOceanReservedIpProvider(FloatingAddress settings, CloudAccountState account) {
    this.api =
        new BearerTokenApiClient(
            settings,
            account,
            "https://api.digitalocean.com/v2",
            DigitalOceanReservedIpProvider::error);
    this.metadata = InstanceMetadataClient.of(settings);
    this.address = Addresses.text(settings.address());
    this.dropletId = settings.serverId();
  }

  private static CloudApiException error(CloudHttpClient.Response response, CloudJsonValue body) {
    String message = body.get("message").textOrEmpty();
    // Status 422 also means an invalid request, so only the message identifies a pending action.
    boolean locked = response.status() == 422 && message.contains("pending event");
    return response.toException(
        locked ? Reason.BUSY : response.reason(), body.get("id").textOrEmpty(), message);
  }

  private String dropletId() throws CloudApiException {
    if (dropletId == null) {
      dropletId = metadata.value("/metadata/v1/id", Map.of(), "[1-9][0-9]{0,17}");
    }
    return dropletId;
  }

  @Override
  public FloatingIpResponse.Holder holder() throws CloudApiException {
    CloudJsonValue droplet = entry().get("droplet");
    return new FloatingIpResponse.Holder(
        dropletId(),
        droplet.isNull() ? null : Long.toString(droplet.get("id").number()),
        api.account.isQuotaLow());
  }

  private CloudJsonValue entry() throws CloudApiException {
    for (int page = 1; page <= MAX_PAGES; page++) {
      CloudJsonValue list = api.getShared("/reserved_ips?per_page=200&page=" + page);
      for (CloudJsonValue one : list.get("reserved_ips").items()) {
        if (one.get("ip").text().equals(address)) {
          return one;
        }
      }
      if (list.get("links").get("pages").get("next").isNull()) {
        break;
      }
    }
    throw new CloudApiException(Reason.DENIED, "the token's team has no such Reserved IP");
  }

  @Override
  public void take() throws CloudApiException {
    String actions = "/reserved_ips/" + address + "/actions";
    CloudJsonValue action =
        api.send(
                "POST",
                actions,
                Map.of("type", "assign", "droplet_id", Long.parseLong(dropletId())))
            .get("action");
    long id = action.get("id").number();
    long begun = System.nanoTime();
    String status = action.get("status").text();
    if (!isOver(status)) {
      status =
          CloudActionPoller.await(
              api.account,
              "action " + id,
              () -> status(actions + "/" + id, begun),
              DigitalOceanReservedIpProvider::isOver);
    }
    api.reader.invalidate();
    if (!status.equals("completed")) {
      throw new CloudApiException(Reason.UNAVAILABLE, "action " + id + " ended as " + status);
    }
  }

  /**
   * Returns the status of an action. The API may not know an action that it has accepted, for a
   * while or permanently. The status is then inferred from who holds the address.
   */
  private String status(String action, long begun) throws CloudApiException {
    try {
      return api.get(action).get("action").get("status").text();
    } catch (CloudApiException e) {
      if (e.reason != Reason.DENIED) {
        throw e;
      }
      if (dropletId().equals(holder().holder())) {
        return "completed";
      }
      return System.nanoTime() - begun < UNKNOWN_NANOS
          ? "in-progress"
          : "unknown (" + e.getMessage() + ")";
    }
  }

  /**
   * Checks that the token can read this droplet, a scope that is needed to see the holder. The API
   * cannot list a token's scopes.
   */
  @Override
  public void checkPermission() throws CloudApiException {
    CloudJsonValue _ = api.getShared("/droplets/" + dropletId());
  }

  private static boolean isOver(String status) {
    return !status.equals("in-progress");
  }
}
