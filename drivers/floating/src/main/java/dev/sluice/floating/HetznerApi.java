package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The parts of the Hetzner Cloud API (https://docs.hetzner.cloud) that {@link
 * HetznerFloatingIpProvider} and {@link HetznerAliasIpProvider} share: error codes, paged lists and
 * asynchronous actions. Each address has its own instance, which is called from one thread at a
 * time.
 */
final class HetznerApi {
  private static final int MAX_PAGES = 100;
  private static final int ACTIONS_PER_PAGE = 25;

  final BearerTokenApiClient api;
  private final InstanceMetadataClient metadata;
  private @Nullable String serverId;

  HetznerApi(FloatingAddress settings, CloudAccountState account) {
    this.api =
        new BearerTokenApiClient(
            settings, account, "https://api.hetzner.cloud/v1", HetznerApi::error);
    this.metadata = InstanceMetadataClient.of(settings);
    this.serverId = settings.serverId();
  }

  private static CloudApiException error(CloudHttpClient.Response response, CloudJsonValue body) {
    String code = body.get("error").get("code").textOrEmpty();
    Reason reason =
        switch (code) {
          case "locked", "conflict" -> Reason.BUSY;
          case "rate_limit_exceeded" -> Reason.RATE_LIMITED;
          // Another master's request came between two of ours. The next attempt undoes it.
          case "ip_not_available", "floating_ip_assigned" -> Reason.UNAVAILABLE;
          default -> response.reason();
        };
    return response.toException(reason, code, body.get("error").get("message").textOrEmpty());
  }

  /** Returns this server's ID at Hetzner. */
  long serverId() throws CloudApiException {
    if (serverId == null) {
      serverId = metadata.value("/hetzner/v1/metadata/instance-id", Map.of(), "[1-9][0-9]{0,17}");
    }
    return Long.parseLong(serverId);
  }

  FloatingIpResponse.Holder holderResponse(@Nullable Long server) throws CloudApiException {
    return new FloatingIpResponse.Holder(
        Long.toString(serverId()),
        server == null ? null : server.toString(),
        api.account.isQuotaLow());
  }

  /** A predicate on the items of a list. */
  interface ItemFilter {
    boolean matches(CloudJsonValue item) throws CloudApiException;
  }

  /** Returns the first item of a paged list that matches, or null if none does. */
  @Nullable CloudJsonValue find(String list, ItemFilter test) throws CloudApiException {
    for (int page = 1; page <= MAX_PAGES; page++) {
      CloudJsonValue response = api.getShared("/" + list + "?per_page=50&page=" + page);
      for (CloudJsonValue item : response.get(list).items()) {
        if (test.matches(item)) {
          return item;
        }
      }
      if (response.get("meta").get("pagination").get("next_page").isNull()) {
        break;
      }
    }
    return null;
  }

  /** Starts an asynchronous action, and waits until it has ended. */
  void runAction(String path, Map<String, Object> body) throws CloudApiException {
    CloudJsonValue action = api.send("POST", path, body).get("action");
    long id = action.get("id").number();
    api.account.actions.add(id);
    try {
      if (!isOver(action)) {
        action =
            CloudActionPoller.await(
                api.account, "action " + id, () -> action(id), HetznerApi::isOver);
      }
    } finally {
      api.account.actions.remove(id);
      api.reader.invalidate();
    }
    if (!action.get("status").text().equals("success")) {
      CloudJsonValue error = action.get("error");
      throw new CloudApiException(
          Reason.UNAVAILABLE,
          "action %d failed: %s: %s"
              .formatted(id, error.get("code").textOrEmpty(), error.get("message").textOrEmpty()));
    }
  }

  /**
   * Returns the state of an action. One shared request fetches the states of the account's running
   * actions.
   */
  private CloudJsonValue action(long id) throws CloudApiException {
    for (CloudJsonValue action :
        api.reader.read("actions", CloudJsonValue.class, this::runningActions).items()) {
      if (action.get("id").number() == id) {
        return action;
      }
    }
    throw new CloudApiException(Reason.UNAVAILABLE, "the provider does not list it");
  }

  private CloudJsonValue runningActions() throws CloudApiException {
    String ids =
        api.account.actions.stream()
            .limit(ACTIONS_PER_PAGE)
            .map(id -> "id=" + id)
            .collect(Collectors.joining("&"));
    return api.get("/actions?" + ids).get("actions");
  }

  /**
   * Checks that the token may write, by sending an update without fields. That changes nothing, but
   * is refused for a read-only token.
   */
  void checkWritable(String path) throws CloudApiException {
    CloudJsonValue _ =
        api.reader.read("writable", CloudJsonValue.class, () -> api.send("PUT", path, Map.of()));
  }

  private static boolean isOver(CloudJsonValue action) {
    return !action.get("status").textOrEmpty().equals("running");
  }
}
