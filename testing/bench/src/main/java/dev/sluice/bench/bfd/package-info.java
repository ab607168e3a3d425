/** BFD, compared with keepalived and FRR. */
@NullMarked
package dev.sluice.bench.bfd;

import org.jspecify.annotations.NullMarked;
