package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.linux.Addresses;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A Reserved IP, as https://github.com/digitalocean/openapi describes it. */
final class DigitalOcean implements Provider {
  private final TokenApi api;
  private final Metadata metadata;
  private final String path;
  private @Nullable String self;

  DigitalOcean(FloatingAddress settings) {
    this.api = new TokenApi(settings, "https://api.digitalocean.com/v2", DigitalOcean::error);
    this.metadata = Metadata.of(settings);
    this.path = "/reserved_ips/" + Addresses.text(settings.address());
    this.self = settings.serverId();
  }

  private static Refusal error(Http.Response response, Json body) {
    String message = body.get("message").textOrEmpty();
    // Status 422 also stands for a wrong request; only the text tells them apart.
    boolean locked = response.status() == 422 && message.contains("pending event");
    return response.refusal(
        locked ? Reason.BUSY : response.reason(), body.get("id").textOrEmpty(), message);
  }

  private String self() throws Refusal {
    if (self == null) {
      self = metadata.value("/metadata/v1/id", Map.of(), "[1-9][0-9]{0,17}");
    }
    return self;
  }

  @Override
  public ProviderAnswer.Holder holder() throws Refusal {
    Json droplet = api.get(path).get("reserved_ip").object().get("droplet");
    return new ProviderAnswer.Holder(
        self(),
        droplet.isNull() ? null : Long.toString(droplet.get("id").number()),
        api.isScarce());
  }

  @Override
  public void take() throws Refusal {
    Json action =
        api.send(
                "POST",
                path + "/actions",
                Map.of("type", "assign", "droplet_id", Long.parseLong(self())))
            .get("action");
    long id = action.get("id").number();
    if (!isOver(action)) {
      action =
          Polling.await(
              "action " + id,
              () -> api.get(path + "/actions/" + id).get("action"),
              DigitalOcean::isOver);
    }
    String status = action.get("status").text();
    if (!status.equals("completed")) {
      throw new Refusal(Reason.UNAVAILABLE, "action " + id + " ended as " + status);
    }
  }

  /** The API has no way to ask for a token's scopes. Seeing the holder takes this one. */
  @Override
  public void checkPermission() throws Refusal {
    Json _ = api.get("/droplets/" + self());
  }

  private static boolean isOver(Json action) {
    return !action.get("status").textOrEmpty().equals("in-progress");
  }
}
