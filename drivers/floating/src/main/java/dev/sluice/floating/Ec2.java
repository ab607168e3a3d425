package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.provider.ProviderAnswer.Reason;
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

/** EC2's query API: https://docs.aws.amazon.com/AWSEC2/latest/APIReference/Query-Requests.html. */
final class Ec2 {
  private static final String FORM = "application/x-www-form-urlencoded; charset=utf-8";

  private final FloatingAddress settings;
  final Ec2Metadata metadata;
  final Account account;
  private final Account.Reader reader;
  private final AwsCredentialSource credentials;
  private @Nullable String region;

  Ec2(FloatingAddress settings, Account account) {
    this.settings = settings;
    this.metadata = new Ec2Metadata(settings);
    this.account = account;
    this.reader = account.new Reader();
    this.credentials = new AwsCredentialSource(settings);
    this.region = settings.access().region();
  }

  /** The ID of this director's network interface. */
  String self() throws Refusal {
    return settings.serverId() == null ? metadata.interfaceId() : settings.serverId();
  }

  /** That interface, as EC2 describes it. */
  Xml describeSelf() throws Refusal {
    List<Xml> found =
        describe("DescribeNetworkInterfaces", Map.of("NetworkInterfaceId.1", self()))
            .get("networkInterfaceSet")
            .items();
    if (found.isEmpty()) {
      throw new Refusal(Reason.DENIED, "there is no network interface " + self());
    }
    return found.getFirst();
  }

  ProviderAnswer.Holder holder(@Nullable String id) throws Refusal {
    return new ProviderAnswer.Holder(self(), id, false);
  }

  private String region() throws Refusal {
    if (region == null) {
      region = metadata.region();
    }
    return region;
  }

  private URI endpoint() throws Refusal {
    URI written = settings.access().endpoint();
    String domain = region().startsWith("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com";
    return URI.create((written == null ? "https://ec2." + region() + domain : written) + "/");
  }

  /** Fails unless an action is permitted; EC2 answers a dry run with an error either way. */
  void dryRun(String action, Map<String, String> parameters) throws Refusal {
    Map<String, String> dry = new HashMap<>(parameters);
    dry.put("DryRun", "true");
    try {
      Xml _ = call(action, dry);
    } catch (Refusal e) {
      if (!e.code.equals("DryRunOperation")) {
        throw e;
      }
    }
  }

  /** Asks with one request for all addresses that ask the same at the same time. */
  Xml describe(String action, Map<String, String> parameters) throws Refusal {
    // A DOM is not safe for two threads, not even for reading.
    return Xml.parse(
        reader.ask(
            action + new TreeMap<>(parameters), String.class, () -> send(action, parameters)));
  }

  Xml call(String action, Map<String, String> parameters) throws Refusal {
    String answer = send(action, parameters);
    reader.invalidate();
    return Xml.parse(answer);
  }

  private String send(String action, Map<String, String> parameters) throws Refusal {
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
    Http.Response response =
        Http.send("POST", url, signed(url, form.toString(), identity), form.toString(), proxy);

    if (!response.isOk()) {
      throw error(response, Xml.parse(response.body()).get("Errors").get("Error"), identity);
    }
    return response.body();
  }

  private Map<String, String> signed(URI url, String form, AwsCredentials identity) throws Refusal {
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

  private static Refusal error(Http.Response response, Xml error, AwsCredentials identity) {
    String code = Objects.requireNonNullElse(error.get("Code").textOrNull(), "");
    String message = Objects.requireNonNullElse(error.get("Message").textOrNull(), "");
    // An error about the signature quotes the request's headers.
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
    return response.refusal(reason, code, message);
  }
}
