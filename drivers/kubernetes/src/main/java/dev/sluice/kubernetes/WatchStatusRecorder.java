package dev.sluice.kubernetes;

import io.fabric8.kubernetes.client.http.AsyncBody;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.http.Interceptor;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records the HTTP status of the latest watch request for each resource. An informer silently
 * retries a refused watch, so {@link Fabric8Api} checks these statuses to report, for example, a
 * missing permission. This class is thread-safe.
 */
final class WatchStatusRecorder implements Interceptor {
  private final Map<String, CompletableFuture<Integer>> byResource = new ConcurrentHashMap<>();

  /**
   * Returns a future for the status code of the latest watch request for a resource. It completes
   * with the first response.
   */
  CompletableFuture<Integer> code(String resource) {
    return byResource.computeIfAbsent(resource, _ -> new CompletableFuture<>());
  }

  @Override
  public void after(
      HttpRequest request,
      HttpResponse<?> response,
      AsyncBody.Consumer<List<ByteBuffer>> consumer) {
    if (String.valueOf(request.uri().getQuery()).contains("watch=true")) {
      String path = request.uri().getPath();
      code(path.substring(path.lastIndexOf('/') + 1)).obtrudeValue(response.code());
    }
  }
}
