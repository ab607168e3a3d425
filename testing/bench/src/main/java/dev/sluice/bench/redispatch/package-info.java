/** What clients notice when a real server dies. */
@NullMarked
package dev.sluice.bench.redispatch;

import org.jspecify.annotations.NullMarked;
