/** Services of a real Kubernetes cluster. */
@NullMarked
package dev.sluice.bench.kubernetes;

import org.jspecify.annotations.NullMarked;
