package main

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"slices"

	"github.com/ovh/kmip-go"
	"github.com/ovh/kmip-go/kmipclient"
	"github.com/ovh/kmip-go/payloads"
)

// operations sends every operation that the client's version of KMIP has, except Import and Export.
func operations(c *kmipclient.Client) {
	minor := c.Version().ProtocolVersionMinor
	name := "Schlüssel " + c.Version().String()
	offered := c.Query().Operations().Objects().ServerInformation().MustExec().Operations
	same(len(offered), []int{16, 17, 19, 19, 21}[minor])
	if minor >= 1 {
		discover(c)
	}
	id := createInBatch(c, name)
	key := keyOf(c, id)
	digest := sha256.Sum256(key)
	same(attribute(c, id, "Digest").(kmip.Digest).DigestValue, digest[:])
	same(attribute(c, id, "State"), kmip.StateActive)

	c.AddAttribute(id, "x-rack", "first").MustExec()
	c.ModifyAttribute(id, "x-rack", name).MustExec()
	same(only(c.Locate().WithAttribute("x-rack", name)), id)
	same(len(c.Locate().WithName(name).WithAttribute("x-rack", "first").MustExec().UniqueIdentifier), 0)
	same(slices.Contains(c.GetAttributeList(id).MustExec().AttributeName, "x-rack"), true)
	c.DeleteAttribute(id, "x-rack").MustExec()
	same(slices.Contains(c.GetAttributeList(id).MustExec().AttributeName, "x-rack"), false)

	if minor >= 2 {
		encryptCbc(c, id)
	}
	if minor >= 4 {
		encryptGcm(c, id)
	}
	successor := c.Rekey(id).MustExec().UniqueIdentifier
	same(only(c.Locate().WithName(name)), successor)
	same(attribute(c, id, "Link").(kmip.Link).LinkedObjectIdentifier, successor)
	same(keyOf(c, c.Register().SymmetricKey(kmip.CryptographicAlgorithmAES, usage, key).MustExec().UniqueIdentifier), key)
	keyPair(c)
	refused(c.Archive(id).Exec())
	c.Revoke(id).MustExec()
	listed := c.GetAttributeList(id).MustExec().AttributeName
	same(len(c.GetAttributes(id, listed...).MustExec().Attribute), len(listed))
	c.Destroy(id).MustExec()
	refused(c.Get(id).Exec())
}

func discover(c *kmipclient.Client) {
	found := must(c.Request(context.Background(), &payloads.DiscoverVersionsRequestPayload{}))
	same(found.(*payloads.DiscoverVersionsResponsePayload).ProtocolVersion,
		[]kmip.ProtocolVersion{kmip.V1_4, kmip.V1_3, kmip.V1_2, kmip.V1_1, kmip.V1_0})
}

// createInBatch omits the identifier, which then is the result of the previous item.
func createInBatch(c *kmipclient.Client, name string) string {
	request := kmip.NewRequestMessage(c.Version(), c.Create().AES(256, usage).WithName(name).RequestPayload(),
		&payloads.ActivateRequestPayload{}, &payloads.GetRequestPayload{})
	response := must(c.Roundtrip(context.Background(), &request))
	same(response.Header.ProtocolVersion, c.Version())
	for at, item := range response.BatchItem {
		same(must(item.UniqueBatchItemID, item.Err()), request.BatchItem[at].UniqueBatchItemID)
	}
	return response.BatchItem[2].ResponsePayload.(*payloads.GetResponsePayload).UniqueIdentifier
}

func encryptCbc(c *kmipclient.Client, id string) {
	cbc := kmip.CryptographicParameters{BlockCipherMode: kmip.BlockCipherModeCBC, PaddingMethod: kmip.PaddingMethodPKCS5}
	iv := make([]byte, 16)
	data := c.Encrypt(id).WithCryptographicParameters(cbc).WithIvCounterNonce(iv).Data([]byte("row")).MustExec().Data
	same(c.Decrypt(id).WithCryptographicParameters(cbc).WithIvCounterNonce(iv).Data(data).MustExec().Data, []byte("row"))
}

func encryptGcm(c *kmipclient.Client, id string) {
	gcm := kmip.CryptographicParameters{BlockCipherMode: kmip.BlockCipherModeGCM, TagLength: 16}
	iv, text, aad := make([]byte, 12), []byte("row"), []byte("table")
	sealed := c.Encrypt(id).WithCryptographicParameters(gcm).WithIvCounterNonce(iv).WithAAD(aad).Data(text).MustExec()
	tag := sealed.AuthenticatedEncryptionTag
	same(slices.Concat(sealed.Data, tag), must(cipher.NewGCM(must(aes.NewCipher(keyOf(c, id))))).Seal(nil, iv, text, aad))
	decrypt := c.Decrypt(id).WithCryptographicParameters(gcm).WithIvCounterNonce(iv).WithAuthTag(tag)
	same(decrypt.WithAAD(aad).Data(sealed.Data).MustExec().Data, text)
	refused(decrypt.WithAAD(text).Data(sealed.Data).Exec())
}

func keyPair(c *kmipclient.Client) (privateId, publicId string) {
	pair := c.CreateKeyPair().RSA(2048, kmip.CryptographicUsageDecrypt, kmip.CryptographicUsageEncrypt).MustExec()
	private := c.Get(pair.PrivateKeyUniqueIdentifier).MustExec()
	public := c.Get(pair.PublicKeyUniqueIdentifier).MustExec()
	same(must(private.RsaPrivateKey()).PublicKey.Equal(must(public.RsaPublicKey())), true)
	// Veeam fails on attributes inside the value of a key.
	same(len(public.Object.(*kmip.PublicKey).KeyBlock.KeyValue.Plain.Attribute), 0)
	return private.UniqueIdentifier, public.UniqueIdentifier
}
