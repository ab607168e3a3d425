package dev.sluice.kubernetes;

import dev.sluice.linux.HeapLimit;
import io.fabric8.kubernetes.client.http.AsyncBody;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Fails a response before it fills the heap, because the client holds all of it. A watch never
 * ends, so there the limit applies to each line, which is one event.
 */
final class ResponseSizeLimiter implements Interceptor {
  private static final HeapLimit HEAP = HeapLimit.OF_PROCESS;

  @Override
  public AsyncBody.Consumer<List<ByteBuffer>> consumer(
      AsyncBody.Consumer<List<ByteBuffer>> next, HttpRequest request) {
    boolean watch = String.valueOf(request.uri().getQuery()).contains("watch=true");
    return new AsyncBody.Consumer<>() {
      private long bytes;

      @Override
      public void consume(List<ByteBuffer> chunks, AsyncBody body) throws Exception {
        for (ByteBuffer chunk : chunks) {
          for (int i = chunk.position(); i < chunk.limit(); i++) {
            bytes = watch && chunk.get(i) == '\n' ? 0 : bytes + 1;
          }
        }
        if (bytes > HEAP.inputBytes()) {
          throw new IOException(
              "an answer is larger than the %d MB that fit into %s"
                  .formatted(HEAP.inputBytes() >> 20, HEAP.describe()));
        }
        next.consume(chunks, body);
      }

      @Override
      public <U> U unwrap(Class<U> target) {
        return next.unwrap(target);
      }
    };
  }
}
