using HyperToken.Node;
using HyperToken.Node.Streams;

StandardStreams.Open();
var exitCode = await HyperTokenCommandLine.RunAsync(args, Console.Out, Console.Error);
var isComplete = StandardStreams.Finish();
return exitCode == ExitCode.Success && !isComplete ? ExitCode.Failure : exitCode;
