/** The client and the worker of LTS over gRPC. */
@NullMarked
package lts;

import org.jspecify.annotations.NullMarked;
