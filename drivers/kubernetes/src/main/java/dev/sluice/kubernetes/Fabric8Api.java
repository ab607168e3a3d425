package dev.sluice.kubernetes;

import dev.sluice.config.pem.PemException;
import dev.sluice.discovery.kubernetes.AddressGrant;
import dev.sluice.discovery.kubernetes.ClusterApi;
import dev.sluice.discovery.kubernetes.KubernetesObjectCache;
import dev.sluice.discovery.kubernetes.LoadBalancerService;
import dev.sluice.discovery.kubernetes.LoadBalancerService.Ingress;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.HostName;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceList;
import io.fabric8.kubernetes.api.model.Status;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSlice;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Informable;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.fabric8.kubernetes.client.jdkhttp.JdkHttpClientFactory;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.fabric8.kubernetes.client.utils.URLUtils;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpClient;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * One connection to a Kubernetes API server, implemented with the fabric8 client. Three informers
 * feed Services, nodes and EndpointSlices into a {@link KubernetesObjectCache}. Plain HTTP requests
 * patch a Service's status and create Events.
 *
 * <p>This is the entry point of the {@code kubernetes} plugin, which {@code KubernetesWatcher}
 * loads by its name. That class opens and verifies the connection on one thread, and writes on
 * another. The informers update the cache from the client's threads.
 */
public final class Fabric8Api implements ClusterApi {
  private static final int REQUEST_SECONDS = 15;
  private static final int CONNECT_SECONDS = 5;
  private static final int LIST_SECONDS = 300;

  /**
   * The page size of lists. With a limit, the informers' lists are consistent reads, and do not
   * come from a stale cache.
   */
  private static final long PAGE_SIZE = 200;

  private static final String PERMISSIONS_REMEDY =
      "apply the manifest of 'sluice kubernetes-config'";

  private final KubernetesSerialization json = new KubernetesSerialization(new JsonMapper(), false);
  private final Map<String, SharedIndexInformer<?>> informers = new LinkedHashMap<>();
  private final WatchStatusRecorder watches = new WatchStatusRecorder();
  private final LongSupplier clock;
  private final WatchStalenessDetector staleness;
  private @Nullable Kubeconfig file;
  private volatile @Nullable KubernetesClient client;
  private volatile String server = "";
  private volatile @Nullable Throwable informerFault;
  private long version;

  /** Called by the plugin loader. */
  public Fabric8Api() {
    this(System::nanoTime);
  }

  Fabric8Api(LongSupplier clock) {
    this.clock = clock;
    staleness = new WatchStalenessDetector(clock.getAsLong());
    // Without the type Status, an informer does not understand that its watch has expired.
    json.registerKubernetesResource("v1", "Status", Status.class);
  }

  /**
   * Restricts TLS to strong protocols and ciphers. Health checks enable weak ones for the entire
   * process, so a client that sends secrets has to set its own.
   */
  private static final class StrongTls extends JdkHttpClientFactory {
    private final String serverName;

    StrongTls(String serverName) {
      this.serverName = serverName;
    }

    @Override
    protected void additionalConfig(HttpClient.Builder builder) {
      String[] suites = {
        "TLS_AES_128_GCM_SHA256",
        "TLS_AES_256_GCM_SHA384",
        "TLS_CHACHA20_POLY1305_SHA256",
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
        "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
        "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
        "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"
      };
      var parameters = new SSLParameters(suites, new String[] {"TLSv1.3", "TLSv1.2"});
      if (!serverName.isEmpty()) {
        parameters.setServerNames(List.of(new SNIHostName(serverName)));
      }
      builder.sslParameters(parameters);
    }
  }

  @Override
  public String open(Path kubeconfig) throws IOException {
    file = new Kubeconfig(kubeconfig);
    Config config = file.settings();
    config.setConnectionTimeout(CONNECT_SECONDS * 1000);
    config.setRequestTimeout(REQUEST_SECONDS * 1000);
    config.setRequestRetryBackoffLimit(0);
    // With HTTP/2, HTTP watches share one connection with verify(), which notices when that
    // connection is lost.
    config.setOnlyHttpWatches(true);

    config.setUserAgent("sluice");
    server = file.server();
    try {
      KeyManager[] keys = file.keyManagers();
      TrustManager[] trust = file.trustManagers();
      client =
          new KubernetesClientBuilder()
              .withConfig(config)
              .withHttpClientFactory(new StrongTls(file.serverName()))
              .withHttpClientBuilderConsumer(http ->
                  http.addOrReplaceInterceptor("ascii", new AsciiResponseInterceptor())
                      .addOrReplaceInterceptor("size", new ResponseSizeLimiter())
                      .addOrReplaceInterceptor("watches", watches)
                      .sslContext(keys, trust))
              .withKubernetesSerialization(json)
              .build();
    } catch (PemException | GeneralSecurityException | RuntimeException e) {
      throw new IOException(
          "the certificates or the key of " + kubeconfig + " cannot be used: " + reason(e), e);
    }
    return server;
  }

  private KubernetesClient client() {
    return Objects.requireNonNull(client);
  }

  @Override
  public void listAndWatch(KubernetesObjectCache mirror) throws IOException {
    version = readVersion();
    List<CompletableFuture<Void>> lists =
        List.of(
            startInformer(
                client().resources(Service.class).inAnyNamespace(),
                Service::new,
                (key, s) ->
                    mirror.setService(key, s == null ? null : Fabric8ObjectConverter.service(s))),
            startInformer(
                client().resources(Node.class),
                Node::new,
                (key, n) -> mirror.setNode(key, n == null ? null : Fabric8ObjectConverter.node(n))),
            startInformer(
                client()
                    .resources(EndpointSlice.class)
                    .inAnyNamespace()
                    .withoutLabel("service.kubernetes.io/headless"),
                EndpointSlice::new,
                (key, s) ->
                    mirror.setSlice(key, s == null ? null : Fabric8ObjectConverter.slice(s))));
    for (CompletableFuture<Void> list : lists) {
      Void _ = await(list, LIST_SECONDS);
    }
  }

  private void requireWatches() throws IOException {
    for (String resource : informers.keySet()) {
      int code = await(watches.code(resource), REQUEST_SECONDS);
      // 410 Gone is not a failure, because the informer then lists again.
      if (code >= 400 && code != 410) {
        throw new IOException(
            refusal(
                code,
                (code == 403 ? "the account lacks the verb 'watch' for " : "cannot watch ")
                    + resource));
      }
    }
  }

  private <T extends HasMetadata> CompletableFuture<Void> startInformer(
      Informable<T> objects, Supplier<T> blank, PassThroughInformerStore.Receiver<T> receiver) {
    SharedIndexInformer<T> informer =
        objects
            .withLimit(PAGE_SIZE)
            .runnableInformer(0)
            .removeNamespaceIndex()
            .itemStore(new PassThroughInformerStore<>(blank, receiver));
    informer.exceptionHandler((_, fault) -> {
      informerFault = fault;
      return false;
    });
    informers.put(HasMetadata.getPlural(informer.getApiTypeClass()), informer);
    return informer.start().toCompletableFuture();
  }

  @Override
  public boolean verify() throws IOException {
    if (Objects.requireNonNull(file).isOutdated(Instant.now())) {
      return false;
    }
    long currentVersion = readVersion();
    // If the resource version has gone backward, the watches would silently deliver nothing.
    if (currentVersion < version) {
      throw new IOException(
          server + " has returned to an earlier state, as after the restore of a backup");
    }
    version = currentVersion;
    Throwable fault = informerFault;
    if (fault != null) {
      throw failure(fault);
    }
    requireWatches();
    return informers.entrySet().stream()
        .noneMatch(e ->
            staleness.isStale(
                e.getKey(),
                String.valueOf(e.getValue().lastSyncResourceVersion()),
                clock.getAsLong()));
  }

  /** Returns the cluster's current resource version, or 0 if it is not a number. */
  private long readVersion() throws IOException {
    HttpResponse<String> response =
        send("GET", "api/v1/namespaces/default/services?limit=1", "", "");
    requireSuccess(response);
    String text;
    try {
      text = json.unmarshal(response.body(), ServiceList.class).getMetadata().getResourceVersion();
    } catch (RuntimeException e) {
      throw new IOException(
          server + " does not answer like an API server; correct the server in the kubeconfig", e);
    }
    return text != null && text.matches("[0-9]{1,18}") ? Long.parseLong(text) : 0;
  }

  @Override
  public boolean setStatus(LoadBalancerService service, List<Ingress> status, AddressGrant grant)
      throws IOException {
    List<Map<String, String>> ingress =
        status.stream()
            .map(i ->
                Map.of("ip", Addresses.text(i.address()), "ipMode", i.proxy() ? "Proxy" : "VIP"))
            .toList();
    Map<String, Object> fields = new HashMap<>(Map.of("loadBalancer", Map.of("ingress", ingress)));
    if (!grant.equals(service.grant())) {
      fields.put("conditions", List.of(Fabric8ObjectConverter.condition(grant)));
    }
    // The resource version makes the patch fail if somebody else has written in the meantime.
    var patch = Map.of("metadata", Map.of("resourceVersion", service.version()), "status", fields);
    HttpResponse<String> response =
        send(
            "PATCH",
            "api/v1/namespaces/%s/services/%s/status"
                .formatted(service.namespace(), service.name()),
            "application/strategic-merge-patch+json",
            json.asJson(patch));
    if (response.code() == 409 || response.code() == 404) {
      return false;
    }
    requireSuccess(response);
    return true;
  }

  @Override
  public void addEvent(LoadBalancerService service, boolean warning, String reason, String message)
      throws IOException {
    String now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    var event =
        Map.of(
            "metadata",
            Map.of("generateName", service.name() + "-"),
            "involvedObject",
            Map.of(
                "apiVersion",
                "v1",
                "kind",
                "Service",
                "namespace",
                service.namespace(),
                "name",
                service.name(),
                "uid",
                service.uid()),
            "type",
            warning ? "Warning" : "Normal",
            "reason",
            reason,
            "message",
            message,
            "source",
            Map.of("component", "sluice", "host", HostName.ofKernel()),
            "firstTimestamp",
            now,
            "lastTimestamp",
            now,
            "count",
            1);
    HttpResponse<String> response =
        send(
            "POST",
            "api/v1/namespaces/" + service.namespace() + "/events",
            "application/json",
            json.asJson(event));
    // A namespace that is being deleted accepts no Events.
    if (response.code() != 404
        && !(response.code() == 403 && response.body().contains("NamespaceTerminating"))) {
      requireSuccess(response);
    }
  }

  private HttpResponse<String> send(String method, String path, String type, String body)
      throws IOException {
    var http = client().getHttpClient();
    var request =
        http.newHttpRequestBuilder()
            .uri(URLUtils.pathJoin(client().getConfiguration().getMasterUrl(), path))
            .timeout(REQUEST_SECONDS, TimeUnit.SECONDS);
    if (!body.isEmpty()) {
      request.method(method, type, body);
    }
    try {
      return await(
          http.sendAsync(request.build(), String.class), REQUEST_SECONDS + CONNECT_SECONDS);
    } catch (IllegalArgumentException e) {
      throw failure(e);
    }
  }

  private void requireSuccess(HttpResponse<String> response) throws IOException {
    if (response.isSuccessful()) {
      return;
    }
    String message;
    try {
      message = json.unmarshal(response.body(), Status.class).getMessage();
    } catch (RuntimeException _) {
      // The body is not a Status, but probably a proxy's error page.
      message = null;
    }
    throw new IOException(refusal(response.code(), message));
  }

  private String refusal(int code, @Nullable String message) {
    String text = server + " answers " + code + (message == null ? "" : ": " + printable(message));
    return switch (code) {
      case 401 -> text + "; renew the token or certificate in the kubeconfig";
      case 403 -> text + "; " + PERMISSIONS_REMEDY;
      default -> text;
    };
  }

  private <T> T await(CompletableFuture<T> result, int seconds) throws IOException {
    try {
      return result.get(seconds, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      result.cancel(true);
      throw failure(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the connection is being closed", e);
    }
  }

  private IOException failure(Throwable fault) {
    for (Throwable cause = fault; cause != null; cause = cause.getCause()) {
      // The JDK quotes the header, so neither the message nor the cause may reach the log.
      if (String.valueOf(cause.getMessage()).contains("invalid header value")) {
        return new IOException(
            "the token of the kubeconfig has a line break or another character that cannot be sent; copy it again, as one line");
      }
      if (cause instanceof KubernetesClientException e && e.getCode() > 0) {
        return new IOException(
            refusal(e.getCode(), e.getStatus() == null ? null : e.getStatus().getMessage()), fault);
      }
    }
    return new IOException("cannot reach " + server + ": " + reason(fault), fault);
  }

  /** Describes a failure by the innermost cause that has a message. */
  private static String reason(Throwable fault) {
    String reason = "the connection was closed";
    for (Throwable cause = fault; cause != null; cause = cause.getCause()) {
      if (cause instanceof TimeoutException || cause instanceof HttpTimeoutException) {
        return "no answer in time";
      }
      reason =
          switch (cause) {
            case UnresolvedAddressException _ -> "its name is not known";

            case ConnectException e when e.getMessage() == null -> "connection refused";
            default -> cause.getMessage() == null ? reason : printable(cause.getMessage());
          };
    }
    return reason;
  }

  private static String printable(String text) {
    return text.substring(0, Math.min(text.length(), 300)).replaceAll("\\p{Cc}", " ");
  }

  @Override
  public void close() {
    informers.values().forEach(SharedIndexInformer::stop);
    KubernetesClient open = client;
    if (open != null) {
      open.close();
    }
  }
}
