/** The adapter between a Kubernetes cluster and the director. */
@NullMarked
package dev.sluice.daemon.kubernetes;

import org.jspecify.annotations.NullMarked;
