#!/usr/bin/env pwsh
<#
.SYNOPSIS
  Build, test, measure and pack HyperToken.Akka. A convenience: each task is one command of the .NET SDK.
.EXAMPLE
  ./build.ps1 test
  Runs all tests, the slow ones too.
.EXAMPLE
  ./build.ps1 specs -Spec RollingRestartSpec
  Runs a multi-node spec, and leaves each node's log in TestResults/specs.
.EXAMPLE
  ./build.ps1 pack
  Leaves the packages in the folder artifacts.
#>
param(
    [ValidateSet('build', 'test', 'specs', 'bench', 'pack')]
    [string] $Task = 'build',
    # Ignored. Accepted for compatibility with existing scripts.
    [string] $AkkaEngine,
    [string] $AkkaVersion,
    [string] $Configuration = 'Release',
    # The multi-node specs to run; all by default.
    [string[]] $Spec = @()
)

$ErrorActionPreference = 'Stop'
Set-Location $PSScriptRoot

$properties = @()
if ($AkkaVersion) { $properties += "-p:AkkaVersion=$AkkaVersion" }

switch ($Task) {
    'build' { dotnet build HyperToken.Akka.sln -c $Configuration @properties }
    'test' { dotnet test HyperToken.Akka.sln -c $Configuration --filter 'Category=Slow|Category!=Slow' @properties }
    'specs' { dotnet run --project tests/HyperToken.Akka.Tests.MultiNode -c $Configuration @properties -- @Spec }
    'bench' { dotnet run --project tests/HyperToken.Benchmarks -c Release @properties -- --filter '*' }
    'pack' { dotnet pack HyperToken.Akka.sln -c Release -o artifacts '-p:Precompile=true' @properties }
}
exit $LASTEXITCODE
