import com.xxl.job.core.context.XxlJobHelper;
import com.xxl.job.core.executor.impl.XxlJobSimpleExecutor;
import com.xxl.job.core.handler.annotation.XxlJob;
import java.io.FileWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** An application with xxl-job-core. It has the arguments and the file `events` of package-executor.ts. */
public class JavaExecutor {
  public static void main(String[] args) throws Exception {
    var executor = new XxlJobSimpleExecutor();
    executor.setAdminAddresses("http://" + args[0] + "/xxl-job-admin");
    executor.setAppname(args[1]);
    executor.setIp("127.0.0.1");
    executor.setPort(Integer.parseInt(args[2]));
    executor.setAccessToken(args[3]);
    executor.setLogPath(Path.of("logs").toAbsolutePath().toString());
    executor.setXxlJobBeanList(List.of(new JavaExecutor()));
    executor.start();
    Runtime.getRuntime().addShutdownHook(new Thread(executor::destroy));
    System.out.println("started");
    Thread.currentThread().join();
  }

  @XxlJob("echo")
  public void echo() throws IOException {
    String parameter = XxlJobHelper.getJobParam();
    XxlJobHelper.log("got {}", parameter);
    note("echo " + parameter + " " + XxlJobHelper.getShardIndex() + "/" + XxlJobHelper.getShardTotal());
    XxlJobHelper.handleSuccess(parameter + " for job " + XxlJobHelper.getJobId());
  }

  @XxlJob("fail")
  public void fail() {
    throw new IllegalStateException("the ledger is closed");
  }

  /** Logs numbered lines, with an empty one after each, until the file of its parameter exists or it is killed. */
  @XxlJob("hold")
  public void hold() throws Exception {
    Path gate = Path.of(XxlJobHelper.getJobParam());
    note("begun");
    int lines = 0;
    try {
      while (!Files.exists(gate)) {
        if (lines < 500) XxlJobHelper.log("line {}\n", ++lines);
        Thread.sleep(100);
      }
    } catch (InterruptedException kill) {
      note("killed");
      throw kill;
    }
    note("ended");
    XxlJobHelper.handleSuccess(String.valueOf(lines));
  }

  private static synchronized void note(String event) throws IOException {
    try (var file = new FileWriter("events", true)) {
      file.write(event + "\n");
    }
  }
}
