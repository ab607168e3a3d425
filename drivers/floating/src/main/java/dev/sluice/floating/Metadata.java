package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import java.net.URI;
import java.util.Map;
import java.util.Objects;

/** The service by which a cloud tells a machine about itself. */
record Metadata(URI base) {
  private static final URI USUAL = URI.create("http://169.254.169.254");

  static Metadata of(FloatingAddress settings) {
    return new Metadata(Objects.requireNonNullElse(settings.access().metadata(), USUAL));
  }

  String ask(String method, String path, Map<String, String> headers) throws Refusal {
    try {
      Http.Response response =
          Http.send(
              method, URI.create(base + path), headers, method.equals("PUT") ? "" : null, null);
      if (!response.isOk()) {
        throw response.refusal(response.reason(), "", path);
      }
      return response.body().strip();
    } catch (Refusal e) {
      throw new Refusal(e.reason, "metadata service: " + e.getMessage());
    }
  }

  /** An answer that has to be of a form, as it becomes part of other requests. */
  String value(String path, Map<String, String> headers, String form) throws Refusal {
    String value = ask("GET", path, headers);
    if (!value.matches(form)) {
      throw new Refusal(Reason.DENIED, "metadata service: unexpected answer to " + path);
    }
    return value;
  }
}
