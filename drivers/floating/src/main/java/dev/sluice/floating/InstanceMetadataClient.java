package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import java.net.URI;
import java.util.Map;
import java.util.Objects;

/**
 * A client for a cloud's instance metadata service, from which a host learns facts about itself,
 * such as its server ID. Requests block the calling thread, and never use a proxy.
 */
record InstanceMetadataClient(URI base) {
  private static final URI DEFAULT_ENDPOINT = URI.create("http://169.254.169.254");

  static InstanceMetadataClient of(FloatingAddress settings) {
    return new InstanceMetadataClient(
        Objects.requireNonNullElse(settings.access().metadata(), DEFAULT_ENDPOINT));
  }

  String request(String method, String path, Map<String, String> headers) throws CloudApiException {
    try {
      CloudHttpClient.Response response =
          CloudHttpClient.send(
              method, URI.create(base + path), headers, method.equals("PUT") ? "" : null, null);
      if (!response.isOk()) {
        throw response.toException(response.reason(), "", path);
      }
      return response.body().strip();
    } catch (CloudApiException e) {
      throw new CloudApiException(e.reason, "metadata service: " + e.getMessage());
    }
  }

  /**
   * Reads a value, and checks it against a regular expression, because the value becomes part of
   * other requests.
   */
  String value(String path, Map<String, String> headers, String regex) throws CloudApiException {
    String value = request("GET", path, headers);
    if (!value.matches(regex)) {
      throw new CloudApiException(Reason.DENIED, "metadata service: unexpected answer to " + path);
    }
    return value;
  }
}
