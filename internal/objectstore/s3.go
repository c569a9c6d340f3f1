package objectstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// s3 is a store in a bucket. The variables of Amazon's tools configure it.
type s3 struct {
	client         *minio.Client
	bucket, prefix string // prefix is empty or ends in a slash
}

// retries is how often a request is sent at most; the waits between them grow to a second.
const retries = 5

const amazon = "https://s3.amazonaws.com"

func openS3(location string) (Store, error) {
	bucket, prefix, _ := strings.Cut(strings.TrimPrefix(location, s3Scheme), "/")
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		prefix += "/"
	}
	if bucket == "" {
		return nil, fmt.Errorf("%q names no bucket: want s3://BUCKET or s3://BUCKET/PREFIX", location)
	}
	text := cmp.Or(os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), amazon)
	endpoint, err := url.Parse(text)
	if err != nil || endpoint.Host == "" || (endpoint.Scheme != "http" && endpoint.Scheme != "https") {
		return nil, fmt.Errorf("AWS_ENDPOINT_URL is %q: want http://HOST:PORT or https://HOST:PORT", text)
	}
	client, err := minio.New(endpoint.Host, &minio.Options{
		Creds: credentials.New(&chain{}), Secure: endpoint.Scheme == "https",
		Region: cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")), MaxRetries: retries,
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", location, err)
	}
	return &s3{client: client, bucket: bucket, prefix: prefix}, nil
}

// Put sends what is larger than 16 MiB in parts.
func (s *s3) Put(ctx context.Context, name string, from io.Reader, size int64) error {
	if err := checkName(name); err != nil {
		return err
	}
	_, err := s.client.PutObject(ctx, s.bucket, s.prefix+name, from, size, minio.PutObjectOptions{ContentType: "application/octet-stream"})
	return s.explain("write", name, err)
}

func (s *s3) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	object, err := s.client.GetObject(ctx, s.bucket, s.prefix+name, minio.GetObjectOptions{})
	if err == nil {
		if _, err = object.Stat(); err != nil { // the first request
			_ = object.Close() // it has nothing to say that err does not
		}
	}
	if err != nil {
		return nil, s.explain("read", name, err)
	}
	return object, nil
}

func (s *s3) List(ctx context.Context, prefix string) ([]Object, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends the listing after an error
	var objects []Object
	for o := range s.client.ListObjects(ctx, s.bucket, minio.ListObjectsOptions{Prefix: s.prefix + prefix, Recursive: true}) {
		if o.Err != nil {
			return nil, s.explain("list", prefix, o.Err)
		}
		objects = append(objects, Object{Name: strings.TrimPrefix(o.Key, s.prefix), Size: o.Size, Modified: o.LastModified})
	}
	return objects, ctx.Err()
}

func (s *s3) Delete(ctx context.Context, name string) error {
	if err := checkName(name); err != nil {
		return err
	}
	return s.explain("delete", name, s.client.RemoveObject(ctx, s.bucket, s.prefix+name, minio.RemoveObjectOptions{}))
}

// advice says what to do about the codes that mistakes in the configuration have.
var advice = map[string]string{
	minio.NoSuchBucket:             "make the bucket, or correct its name",
	minio.AccessDenied:             "the credentials need s3:ListBucket on the bucket, and s3:GetObject, s3:PutObject and s3:DeleteObject on its objects",
	"InvalidAccessKeyId":           "correct AWS_ACCESS_KEY_ID, or the file of credentials",
	"SignatureDoesNotMatch":        "correct AWS_SECRET_ACCESS_KEY, or the file of credentials",
	"ExpiredToken":                 "renew the credentials",
	"AuthorizationHeaderMalformed": "set AWS_REGION to the bucket's region",
	"PermanentRedirect":            "set AWS_REGION to the bucket's region",
	"RequestTimeTooSkewed":         "correct this machine's clock",
}

// explain names what failed, the server's code, and what to do.
func (s *s3) explain(verb, name string, err error) error {
	if err == nil {
		return nil
	}
	where := fmt.Sprintf("%s %s%s/%s%s at %s", verb, s3Scheme, s.bucket, s.prefix, name, s.client.EndpointURL())
	var answer minio.ErrorResponse
	if !errors.As(err, &answer) || answer.Code == "" {
		return fmt.Errorf("%s: %w", where, err)
	}
	if answer.Code == minio.NoSuchKey {
		return fmt.Errorf("%s: %w", where, fs.ErrNotExist)
	}
	if todo, ok := advice[answer.Code]; ok {
		return fmt.Errorf("%s: %s: %w; %s", where, answer.Code, err, todo)
	}
	return fmt.Errorf("%s: %s: %w", where, answer.Code, err)
}

// Replaced reports whether an object could not be read because it was replaced or deleted after Get.
func Replaced(err error) bool {
	var answer minio.ErrorResponse
	return errors.As(err, &answer) && (answer.Code == minio.PreconditionFailed || answer.Code == minio.NoSuchKey)
}

func (s *s3) Replace(ctx context.Context, name string, from io.Reader, size int64) error {
	return s.Put(ctx, name, from, size)
}
