package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;

/**
 * A minimal client for the EC2 Query API, which signs requests with Signature Version 4. Each AWS
 * {@link FloatingIpProvider} has its own instance, and calls it from one thread at a time. See
 * https://docs.aws.amazon.com/AWSEC2/latest/APIReference/Query-Requests.html.
 */
final class Ec2QueryClient {
  private static final String FORM = "application/x-www-form-urlencoded; charset=utf-8";

  private final FloatingAddress settings;
  final Ec2Metadata metadata;
  final CloudAccountState account;
  private final CloudAccountState.CachingReader reader;
  private final AwsCredentialSource credentials;
  private @Nullable String region;

  Ec2QueryClient(FloatingAddress settings, CloudAccountState account) {
    this.settings = settings;
    this.metadata = new Ec2Metadata(settings);
    this.account = account;
    this.reader = account.new CachingReader();
    this.credentials = new AwsCredentialSource(settings);
    this.region = settings.access().region();
  }

  /** Returns the ID of this director's network interface. */
  String localInterfaceId() throws CloudApiException {
    return settings.serverId() == null ? metadata.interfaceId() : settings.serverId();
  }

  /** Returns EC2's description of this director's network interface. */
  Ec2XmlElement describeLocalInterface() throws CloudApiException {
    List<Ec2XmlElement> found =
        describe("DescribeNetworkInterfaces", Map.of("NetworkInterfaceId.1", localInterfaceId()))
            .get("networkInterfaceSet")
            .items();
    if (found.isEmpty()) {
      throw new CloudApiException(
          Reason.DENIED, "there is no network interface " + localInterfaceId());
    }
    return found.getFirst();
  }

  FloatingIpResponse.Holder holderResponse(@Nullable String id) throws CloudApiException {
    return new FloatingIpResponse.Holder(localInterfaceId(), id, false);
  }

  private String region() throws CloudApiException {
    if (region == null) {
      region = metadata.region();
    }
    return region;
  }

  private URI endpoint() throws CloudApiException {
    URI written = settings.access().endpoint();
    String domain = region().startsWith("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com";
    return URI.create((written == null ? "https://ec2." + region() + domain : written) + "/");
  }

  /**
   * Throws unless the action is permitted. EC2 responds to a dry run with an error in either case;
   * the code DryRunOperation means success.
   */
  void dryRun(String action, Map<String, String> parameters) throws CloudApiException {
    Map<String, String> dry = new HashMap<>(parameters);
    dry.put("DryRun", "true");
    try {
      Ec2XmlElement _ = call(action, dry);
    } catch (CloudApiException e) {
      if (!e.code.equals("DryRunOperation")) {
        throw e;
      }
    }
  }

  /**
   * Runs a read-only action. Addresses that need the same result at the same time share one
   * request.
   */
  Ec2XmlElement describe(String action, Map<String, String> parameters) throws CloudApiException {
    // Share the text and parse it each time, because a DOM is not thread-safe, even for reading.
    return Ec2XmlElement.parse(
        reader.read(
            action + new TreeMap<>(parameters), String.class, () -> send(action, parameters)));
  }

  Ec2XmlElement call(String action, Map<String, String> parameters) throws CloudApiException {
    String response = send(action, parameters);
    reader.invalidate();
    return Ec2XmlElement.parse(response);
  }

  private String send(String action, Map<String, String> parameters) throws CloudApiException {
    var form = new StringBuilder("Action=" + action + "&Version=2016-11-15");
    new TreeMap<>(parameters)
        .forEach((name, value) ->
            form.append('&')
                .append(name)
                .append('=')
                .append(URLEncoder.encode(value, StandardCharsets.UTF_8)));
    URI url = endpoint();
    AwsCredentials identity = credentials.get();
    HttpProxy proxy = HttpProxy.of(url, settings.access().proxy(), System.getenv());
    CloudHttpClient.Response response =
        CloudHttpClient.send(
            "POST", url, signed(url, form.toString(), identity), form.toString(), proxy);

    if (!response.isOk()) {
      throw error(
          response, Ec2XmlElement.parse(response.body()).get("Errors").get("Error"), identity);
    }
    return response.body();
  }

  private Map<String, String> signed(URI url, String form, AwsCredentials identity)
      throws CloudApiException {
    String signingRegion = region();
    SdkHttpRequest request =
        AwsV4HttpSigner.create()
            .sign(sign ->
                sign.identity(identity)
                    .request(
                        SdkHttpRequest.builder()
                            .method(SdkHttpMethod.POST)
                            .uri(url)
                            .putHeader("Content-Type", FORM)
                            .build())
                    .payload(ContentStreamProvider.fromUtf8String(form))
                    .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "ec2")
                    .putProperty(AwsV4HttpSigner.REGION_NAME, signingRegion))
            .request();
    Map<String, String> headers = new HashMap<>();
    request.forEachHeader((name, values) -> headers.put(name, values.getFirst()));
    return headers;
  }

  private static CloudApiException error(
      CloudHttpClient.Response response, Ec2XmlElement error, AwsCredentials identity) {
    String code = Objects.requireNonNullElse(error.get("Code").textOrNull(), "");
    String message = Objects.requireNonNullElse(error.get("Message").textOrNull(), "");
    // Mask the session token, because an error about the signature quotes the request's headers.
    if (identity instanceof AwsSessionCredentials session) {
      message = message.replace(session.sessionToken(), "***");
    }
    Reason reason =
        switch (code) {
          case "RequestLimitExceeded", "Throttling" -> Reason.RATE_LIMITED;
          case "IncorrectState", "IncorrectInstanceState", "ConcurrentMutationLimitExceeded" ->
              Reason.BUSY;
          default -> response.reason();
        };
    return response.toException(reason, code, message);
  }
}
